using System.Text;

namespace ActorBroker.Cli.Completion;

/// <summary>The page docs/reference/commands.md.</summary>
internal static class CommandPage
{
    public static string Markdown(CommandEntry[] commands)
    {
        var page = new StringBuilder("""
            # Commands

            This page lists the `actorbroker` commands and their options. `actorbroker completion markdown` generates it.
            Option names match those of the corresponding Kafka tools. An action can also be written without hyphens, as in
            `actorbroker topics list`. The exit code is 0 on success, 1 on failure and 2 for a usage error. For examples, see the
            [operations guide](../operations/running.md).

            """);
        foreach (var command in commands)
        {
            page.Append($"\n## {command.Name}\n\n{Text(command.Description)}\n\n");
            foreach (var option in command.Options.SkipLast(1))
            {
                var others = option.Names.Length == 1 ? "" : $" (also {string.Join(", ", option.Names.Skip(1).Select(static name => $"`{name}`"))})";
                page.Append($"- `{option.Name}{(option.Hint.Length == 0 ? "" : $" {option.Hint}")}`{others}: {Text(option.Description)}\n");
            }
        }

        return page.ToString();
    }

    /// <summary>Markdown takes some characters for its own.</summary>
    private static string Text(string text) => text.Replace("\\", "\\\\").Replace("*", "\\*").Replace("_", "\\_").Replace("<", "\\<").Replace("[", "\\[");
}
