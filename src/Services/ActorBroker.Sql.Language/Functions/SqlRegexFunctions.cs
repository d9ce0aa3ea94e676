using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Data;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The string functions that use regular expressions in Java's syntax.</summary>
internal static class SqlRegexFunctions
{
    private const string Category = SqlStringFunctions.Category;
    private const int MaxSwappedPatternLength = 200;

    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Scalar("REGEXP_EXTRACT", Category, "Returns the first match or one of its groups, or NULL.")
            .Bind("STRING pattern, STRING text", "STRING", Extract)
            .Bind("STRING pattern, STRING text, INT group", "STRING", Extract);
        registry.Scalar("REGEXP_EXTRACT_ALL", Category, "Returns all matches, or one group of each match.")
            .Bind("STRING pattern, STRING text", "ARRAY<STRING>", ExtractAll)
            .Bind("STRING pattern, STRING text, INT group", "ARRAY<STRING>", ExtractAll);
        registry.Scalar("REGEXP_REPLACE", Category, "Replaces all matches. `$1` in the replacement is the first group.")
            .Bind("STRING text, STRING pattern, STRING replacement", "STRING", call =>
            {
                var pattern = Pattern(call, 1);
                return a => Replace(call, pattern.From(a), (string)a[0]!, (string)a[2]!);
            });
        registry.Scalar("REGEXP_SPLIT_TO_ARRAY", Category, "Splits at each match and keeps empty parts.")
            .Bind("STRING text, STRING pattern", "ARRAY<STRING>", call =>
            {
                var pattern = Pattern(call, 1);
                return a => Collect(call, Split(pattern.From(a), (string)a[0]!, call.Limits.Time));
            });
    }

    /// <summary>Builds an array, and stops as soon as it exceeds the size limit.</summary>
    public static object?[] Collect(SqlCallSite call, IEnumerable<string?> items)
    {
        List<object?> result = [];
        long size = 0;
        foreach (var item in items)
        {
            call.CheckSize(size += SqlSequenceFunctions.ItemBytes + (item?.Length ?? 0));
            result.Add(item);
        }

        return [.. result];
    }

    private static SqlPreparedArgument<Regex> Pattern(SqlCallSite call, int index) =>
        new(call, index, pattern => Translate(call, pattern));

    private static SqlFunctionBody Extract(SqlCallSite call)
    {
        var pattern = Pattern(call, 0);
        return ReportingSwap(call, pattern, a =>
            GroupNumber(pattern.From(a), a) is { } group ? GroupText(pattern.From(a).Match((string)a[1]!), group) : null);
    }

    private static SqlFunctionBody ExtractAll(SqlCallSite call)
    {
        var pattern = Pattern(call, 0);
        return ReportingSwap(call, pattern, a => GroupNumber(pattern.From(a), a) is { } group
            ? Collect(call, Matches(pattern.From(a), (string)a[1]!, call.Limits.Time).Select(match => GroupText(match, group)))
            : null);
    }

    /// <summary>
    /// Other databases take the text first. A call that finds nothing fails if it would match in that order, so that the mistake is
    /// counted and logged. A call that finds something is never changed.
    /// </summary>
    private static SqlFunctionBody ReportingSwap(SqlCallSite call, SqlPreparedArgument<Regex> pattern, SqlFunctionBody extract)
    {
        var hasConstantText = call.Constants[1] is not null;
        if (call.IsLegacy || (call.Constants[0] is not null && !hasConstantText))
        {
            return extract;
        }

        var swapped = new SqlPreparedArgument<Regex?>(call, 1, text => TryTranslate(call, text));
        return a =>
        {
            var found = extract(a);
            return found is null or object?[] { Length: 0 } && (hasConstantText || ((string)a[1]!).AsSpan().ContainsAny(@"([\*+^$|"))
                && MatchesText(swapped.From(a), (string)a[0]!) && !pattern.From(a).IsMatch((string)a[1]!)
                    ? throw new SqlValueException("It takes the pattern first and then the text, but these arguments seem to be swapped.")
                    : found;
        };
    }

    private static Regex Translate(SqlCallSite call, string pattern) =>
        JavaRegex.Translate(pattern, TimeSpan.FromMilliseconds(call.Limits.RegexTime.Value));

    private static Regex? TryTranslate(SqlCallSite call, string text)
    {
        try
        {
            return text.Length <= MaxSwappedPatternLength ? Translate(call, text) : null;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    private static bool MatchesText(Regex? regex, string text)
    {
        try
        {
            return regex?.Match(text).Length > 0;
        }
        catch (RegexMatchTimeoutException)
        {
            return false;
        }
    }

    // The translated pattern repeats its named groups after the numbered groups.
    private static int? GroupNumber(Regex regex, ReadOnlySpan<object?> arguments) =>
        arguments is not [_, _, int group] ? 0 : regex.GroupNameFromNumber(group) is [>= '0' and <= '9', ..] ? group : null;

    private static string? GroupText(Match match, int number) => match.Groups[number] is { Success: true } group ? group.Value : null;

    // The timeout of a Regex restarts with each match, but the limit applies to the whole value.
    private static IEnumerable<Match> Matches(Regex regex, string text, TimeProvider time)
    {
        var started = time.GetTimestamp();
        for (var match = regex.Match(text); match.Success; match = match.NextMatch())
        {
            yield return time.GetElapsedTime(started) <= regex.MatchTimeout ? match : throw new RegexMatchTimeoutException();
        }
    }

    private static string Replace(SqlCallSite call, Regex regex, string text, string replacement)
    {
        var result = new StringBuilder();
        var copied = 0;
        long references = replacement.AsSpan().Count('$');
        foreach (var match in Matches(regex, text, call.Limits.Time))
        {
            call.CheckSize(result.Length + (references == 0 ? 0 : references * match.Groups.Values.Max(group => group.Length)));
            result.Append(text, copied, match.Index - copied).Append(JavaRegex.Expand(replacement, match));
            copied = match.Index + match.Length;
        }

        return result.Append(text.AsSpan(copied)).ToString();
    }

    private static IEnumerable<string> Split(Regex regex, string text, TimeProvider time)
    {
        var start = 0;
        foreach (var match in Matches(regex, text, time))
        {
            if (match.Length > 0 || (match.Index > start && match.Index < text.Length))
            {
                yield return text[start..match.Index];
                start = match.Index + match.Length;
            }
        }

        yield return text[start..];
    }
}
