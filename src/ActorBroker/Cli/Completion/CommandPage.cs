using System.Text;

namespace ActorBroker.Cli.Completion;

/// <summary>The page docs/reference/commands.md.</summary>
internal static class CommandPage
{
    public static string Markdown(CommandEntry[] commands)
    {
        var page = new StringBuilder("""
            # Commands

            All commands of `actorbroker` with their options, made from the declaration that parses them: `actorbroker completion markdown` prints this page. Names are those of Kafka's tools where there is one. An action may be
            given as a word as well: `actorbroker topics list`. Exit codes are 0 when it is done, 1 when it failed, and 2 when the command line cannot be used. [operations.md](../operations/running.md) shows what they are for.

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
