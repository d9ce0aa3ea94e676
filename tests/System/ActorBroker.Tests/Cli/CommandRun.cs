using System.Text;
using ActorBroker.Cli;

namespace ActorBroker.Tests.Cli;

/// <summary>A command that ran, with what it printed.</summary>
internal sealed record CommandRun(int ExitCode, string Out, string Error)
{
    public static Task<CommandRun> Of(params string[] args) => Of("", args);

    public static Task<CommandRun> Of(string input, string[] args) => Of(Encoding.UTF8.GetBytes(input), args);

    public static async Task<CommandRun> Of(byte[] input, string[] args)
    {
        var (output, error) = (new StringWriter { NewLine = "\n" }, new StringWriter { NewLine = "\n" });
        var typed = new MemoryStream(input);
        var context = new CommandContext(() => typed, output, error, IsTerminal: false, InputIsTerminal: false);
        return new CommandRun(await CommandLine.RunAsync(args, context), output.ToString(), error.ToString());
    }
}
