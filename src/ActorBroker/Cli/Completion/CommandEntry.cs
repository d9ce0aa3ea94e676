using System.CommandLine;

namespace ActorBroker.Cli.Completion;

/// <summary>What comes after an option.</summary>
internal enum ValueKind
{
    Nothing,
    Text,
    Words,
    File,
    Directory,
}

/// <summary>An option as people read it.</summary>
/// <param name="Names">The name first, then others that Kafka's tools have or had.</param>
/// <param name="Hint">What its value is; empty when it has none.</param>
/// <param name="Words">All values that there are, where they are known.</param>
internal sealed record OptionEntry(string[] Names, string Description, ValueKind Value, string Hint, string[] Words)
{
    public string Name => Names[0];
}

/// <summary>A command, read from the declaration that also parses it.</summary>
internal sealed record CommandEntry(string Name, string Description, OptionEntry[] Options)
{
    public static CommandEntry[] Read(RootCommand root) => [.. root.Subcommands.Select(static command =>
        new CommandEntry(
            command.Name,
            command.Description ?? "",
            [.. command.Options.Select(static option => Read(option)), new OptionEntry(["--help"], "Show "
                + "the "
                + "options.", ValueKind.Nothing, "", [])]))];

    private static OptionEntry Read(Option option)
    {
        var hint = option.HelpName ?? "value";
        var kind = option.ValueType == typeof(bool) ? ValueKind.Nothing
            : option.Validators.Count > 0 ? ValueKind.Words
            : hint == "file" ? ValueKind.File
            : hint == "directory" ? ValueKind.Directory
            : ValueKind.Text;
        return new OptionEntry([option.Name, .. option.Aliases], option.Description ?? "", kind, kind == ValueKind.Nothing ? "" : hint, kind == ValueKind.Words ? hint.Split('|') : []);
    }
}
