using System.CommandLine;
using System.Globalization;

namespace ActorBroker.Cli.Options;

/// <summary>Options that several commands have, and how commands are put together.</summary>
internal static class CommonOptions
{
    public static Option<bool> Json() => Flag("--json", "Print JSON instead of text.");

    /// <summary>For what cannot be taken back; Kafka's tools call it <c>--force</c>.</summary>
    public static Option<bool> Yes() => new("--yes", "--force")
    {
        Description = "Skip the confirmation prompt. Non-interactive runs never prompt.",
    };

    public static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    public static Option<string?> Text(string name, string helpName, string description) => new(name) { Description = description, HelpName = helpName };

    public static Option<int?> Number(string name, string description) => new(name) { Description = description, HelpName = "n" };

    public static Option<long?> LongNumber(string name, string helpName, string description) => new(name) { Description = description, HelpName = helpName };

    public static Option<string[]> Texts(string name, string helpName, string description) => Texts([name], helpName, description);

    /// <param name="names">The name, then others under which Kafka's tools had the option earlier.</param>
    public static Option<string[]> Texts(string[] names, string helpName, string description) =>
        new(names[0], names[1..]) { Description = $"{description} Can be repeated.", HelpName = helpName, DefaultValueFactory = _ => [] };

    /// <summary>A text that is one of a few words: completion offers them, and others are refused.</summary>
    public static Option<string?> Word(string name, string description, params string[] words)
    {
        var option = new Option<string?>(name) { Description = description, HelpName = string.Join('|', words) };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var given, ..] && !words.Contains(given.Value, StringComparer.OrdinalIgnoreCase))
            {
                result.AddError($"{name}: expected one of {string.Join(", ", words)}, found \"{given.Value}\".");
            }
        });
        return option;
    }

    /// <summary>Lets a command take the options of its cluster among its own.</summary>
    public static void Add(this Command command, ClusterAccess access) => access.AddTo(command);

    /// <summary>The one action that was asked for.</summary>
    public static Option<bool> Single(ParseResult arguments, params Option<bool>[] actions)
    {
        var chosen = Array.FindAll(actions, arguments.GetValue);
        return chosen.Length == 1
            ? chosen[0]
            : throw CommandException.Usage($"exactly one of {string.Join(", ", actions.Select(action => action.Name))} is required.");
    }

    public static string Required(ParseResult arguments, Option<string?> option) =>
        arguments.GetValue(option) is { Length: > 0 } value ? value : throw CommandException.Usage($"{option.Name} is required.");

    /// <summary>Reads <c>key=value</c>.</summary>
    public static KeyValuePair<string, string> Assignment(string text, string option)
    {
        var equals = text.IndexOf('=');
        return equals > 0 ? new(text[..equals].Trim(), text[(equals + 1)..]) : throw CommandException.Usage($"{option}: expected key=value, found \"{text}\".");
    }

    /// <summary>Reads numbers of nodes or partitions, separated by commas; null when the option is missing.</summary>
    public static int[]? Numbers(ParseResult arguments, Option<string?> option) => arguments.GetValue(option) is not { } text ? null :
    [
        .. text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(one => int.TryParse(one, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number : throw CommandException.Usage($"{option.Name}: expected numbers separated by commas, found \"{text}\".")),
    ];
}
