using System.CommandLine;

namespace ActorBroker.Cli.Completion;

/// <summary><c>completion</c>: scripts with which shells complete the commands and their options.</summary>
internal static class CompletionCommand
{
    public static Command Build(CommandContext context, Func<CommandContext, RootCommand> all)
    {
        var shell = new Argument<string>("shell") { Description = "bash, zsh or fish; or markdown to print the command reference." };
        var command = new Command(
            "completion",
            "Print a shell completion script for commands, options, topics and groups: source <(actorbroker completion bash).")
        {
            shell,
        };
        command.SetAction(arguments =>
        {
            var commands = CommandEntry.Read(all(context));
            context.Out.Write(arguments.GetRequiredValue(shell) switch
            {
                "bash" => ShellScripts.Bash(commands),
                "zsh" => ShellScripts.Zsh(commands),
                "fish" => ShellScripts.Fish(commands),
                "markdown" => CommandPage.Markdown(commands),
                var other => throw CommandException.Usage($"expected bash, zsh, fish or markdown, found \"{other}\"."),
            });
            return ExitCode.Ok;
        });
        return command;
    }
}
