using System.Text.RegularExpressions;
using ActorBroker.Client;

namespace ActorBroker.WebConsole.Messages.Filters;

/// <summary>Matches records whose key, value or headers contain a text, ignoring case.</summary>
internal sealed partial class SearchCondition(string text) : Condition
{
    private readonly TextSearch search = new(text);

    /// <summary>Returns whether a filter is free of expression syntax. A mistyped expression must not silently become a search.</summary>
    public static bool IsPlainText(string filter) => !ExpressionSyntax().IsMatch(filter);

    public override bool Holds(FilterInput record) => search.IsIn(record.Key, record.Value, record.Source);

    [GeneratedRegex("""
        ^\s*[("'] | [=!]= | [<>] | && | \|\|
        | \s(contains|startswith|matches)\s*[("']
        | (^|[\s(!]) (key|value|headers|partition|offset|time|size) ([.\[] | \s*= | \s+(contains|startswith|matches)\b)
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex ExpressionSyntax();
}
