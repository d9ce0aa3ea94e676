using System.CommandLine;
using System.Text.RegularExpressions;
using ActorBroker.Cli.Options;

namespace ActorBroker.Cli.Backups;

/// <summary>The options that select the topics of a backup or restore.</summary>
internal sealed class TopicSelection
{
    public Option<string[]> Names { get; } = CommonOptions.Texts("--topic", "name", "Select this topic. Default: all topics.");

    public Option<string?> Include { get; } = CommonOptions.Text("--include", "regex", "Select the topics whose whole name matches.");

    public Option<string?> Exclude { get; } = CommonOptions.Text("--exclude", "regex", "Skip the topics whose whole name matches.");

    public bool IsExplicit(ParseResult arguments) =>
        arguments.GetRequiredValue(Names).Length > 0 || arguments.GetValue(Include) is not null;

    /// <param name="place">Where the available topics are, for error messages.</param>
    public SortedSet<string> Apply(ParseResult arguments, IEnumerable<string> available, string place)
    {
        var (names, include, exclude) = (arguments.GetRequiredValue(Names), Pattern(arguments, Include), Pattern(arguments, Exclude));
        var selected = new SortedSet<string>(available, StringComparer.Ordinal);
        if (Array.Find(names, name => !selected.Contains(name)) is { } missing)
        {
            throw new CommandException($"Topic {missing} was not found in {place}. Check the name, or use --include for a pattern.");
        }

        var isExplicit = IsExplicit(arguments);
        selected.RemoveWhere(name =>
            exclude?.IsMatch(name) == true || (isExplicit && !names.Contains(name) && include?.IsMatch(name) != true));
        return isExplicit && selected.Count == 0 ? throw new CommandException($"No topics in {place} match the given options.") : selected;
    }

    private static Regex? Pattern(ParseResult arguments, Option<string?> option)
    {
        try
        {
            return arguments.GetValue(option) is { } pattern ? new Regex($"^(?:{pattern})$", RegexOptions.NonBacktracking) : null;
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            throw CommandException.Usage($"{option.Name} requires a regular expression, such as 'orders.*'. {error.Message}");
        }
    }
}
