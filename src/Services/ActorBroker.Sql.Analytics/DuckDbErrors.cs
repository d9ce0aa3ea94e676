using System.Text.RegularExpressions;
using ActorBroker.Sql.Analytics.Rewriting;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Analytics;

/// <summary>Turns DuckDB's messages into ours, which name our settings and point into the user's text.</summary>
internal static partial class DuckDbErrors
{
    private const int MaxLines = 8;

    public static SqlException Translate(string message, DuckDbQueryText text, SqlLimits limits)
    {
        if (message.StartsWith("Out of Memory", StringComparison.Ordinal) || message.Contains("bad_alloc", StringComparison.Ordinal))
        {
            return message.Contains("max_temp_directory_size", StringComparison.Ordinal)
                ? limits.SpillSize.Exceeded("The query's temporary data")
                : limits.QueryMemory.Exceeded("The query's memory");
        }

        // The excerpt that follows is of the rewritten text.
        var lines = message.Split("\n\nLINE ")[0].Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var parts = Kind().Match(string.Join('\n', lines.Take(MaxLines)));
        var (kind, reason) = (parts.Groups["kind"].Value, parts.Groups["reason"].Value.Replace("!\n", ". ").Replace("'//(", "'/("));
        var span = Subject().Match(reason) is { Success: true } subject ? text.SpanOf(subject.Groups["name"].Value) : default;
        return kind switch
        {
            "Catalog" => new SqlStandardException(SqlStandardFailure.UnknownFunction, reason, span),
            "Binder" => new SqlStandardException(SqlStandardFailure.Binding, reason, span),
            "IO" => new SqlException($"The query's temporary files failed. Check sql.spill-directory. {reason}"),
            "Conversion" => new SqlException($"{reason.TrimEnd('.')}. TRY_CAST gives NULL for such a value.", span),
            _ => new SqlException(reason, span),
        };
    }

    /// <summary>Returns the column or field that an error says is missing, or null.</summary>
    public static string? MissingName(SqlException error) =>
        Missing().Match(error.Message) is { Success: true } match ? match.Groups["name"].Value.ToUpperInvariant() : null;

    [GeneratedRegex(@"^((?<kind>[A-Za-z ]{1,30}) Error: )?(?<reason>.*)", RegexOptions.Singleline)]
    private static partial Regex Kind();

    [GeneratedRegex("""(column( named?)?|key|table) "(?<name>[^"]+)"|(with name |types '|source column )(?<name>\w+)""")]
    private static partial Regex Subject();

    [GeneratedRegex("""(Referenced column|does not have a column named|Could not find key|^Column) "(?<name>[^"]+)" ?""")]
    private static partial Regex Missing();
}
