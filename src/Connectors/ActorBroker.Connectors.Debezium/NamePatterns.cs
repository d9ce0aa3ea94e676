using System.Text.RegularExpressions;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.Debezium;

/// <summary>Tests a column's qualified name, which is followed by its names in the tables that it was copied from.</summary>
internal delegate bool ColumnTest(params string[] names);

/// <summary>A comma-separated list of Java patterns that match whole names in any case.</summary>
internal sealed partial class NamePatterns(string setting, string? list)
{
    private readonly JavaRegex[] patterns = [.. Split(list).Select(pattern => JavaRegex.FromSetting(setting, "(?i)" + pattern))];

    public bool IsEmpty => patterns.Length == 0;

    public static IEnumerable<string> Split(string? list) =>
        Separator().Split(list ?? "").Select(static item => item.Trim()).Where(static item => item.Length > 0);

    /// <summary>Combines <c>KIND.include.list</c> and <c>KIND.exclude.list</c>.</summary>
    public static Func<string, bool> Filter(string kind, string? include, string? exclude)
    {
        var included = new NamePatterns($"{kind}.include.list", include);
        var excluded = new NamePatterns($"{kind}.exclude.list", exclude);
        if (included.IsEmpty)
        {
            return name => !excluded.Matches(name);
        }

        return excluded.IsEmpty
            ? included.Matches
            : throw new PluginSettingsException($"{kind}.exclude.list", $"Set {kind}.include.list or {kind}.exclude.list, but not both.");
    }

    /// <summary>Combines the two lists of columns. An exclusion of any of a column's names applies.</summary>
    public static ColumnTest ColumnFilter(string? include, string? exclude, bool inherits)
    {
        var includes = Filter("column", include, exclude);
        return !inherits || Split(include).Any() ? names => includes(names[0]) : names => names.All(includes);
    }

    public bool Matches(string name) => IndexOf(name) >= 0;

    /// <summary>Returns the position of the first matching pattern, or -1.</summary>
    public int IndexOf(string name) => Array.FindIndex(patterns, pattern => pattern.IsMatch(name));

    // A comma that is not escaped and not inside a quantifier or a character class.
    [GeneratedRegex(@"(?<!\\),(?!\d*\}|[^\[\]]*\])")]
    private static partial Regex Separator();
}
