using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>Substitutes <c>${name}</c>. A value becomes a name, a literal or part of a quoted text, and never a clause.</summary>
internal static partial class SqlVariableExpander
{
    /// <summary>Returns a copy of the statement with the values, or the same span if it has no variables.</summary>
    public static SqlSpan Expand(SqlSpan statement, IReadOnlyDictionary<string, string> variables, SqlLimit size)
    {
        if (!statement.Text.Contains("${", StringComparison.Ordinal))
        {
            return statement;
        }

        var values = variables is Dictionary<string, string> given && given.Comparer.Equals(StringComparer.OrdinalIgnoreCase)
            ? given
            : IgnoringCase(variables);
        StringBuilder result = new();
        int copied = statement.Start;
        foreach (SqlToken token in SqlLexer.Tokenize(statement))
        {
            if (token.Kind == SqlTokenKind.Variable)
            {
                Replace(token.Span.Start, token.Span.Length, Unquoted(token, values));
            }
            else if (token.Kind is SqlTokenKind.String or SqlTokenKind.QuotedName)
            {
                ExpandQuoted(token.Span);
            }
        }

        Replace(statement.End, 0, "");
        return new SqlSpan(result.ToString(), 0, result.Length) { Origin = (statement.Source!, statement.Start) };

        // An undefined variable stays as it is, because connector settings and regular expressions use the same notation.
        void ExpandQuoted(SqlSpan span)
        {
            string text = span.Text, quote = text[..1];
            foreach (Match match in Reference().Matches(text))
            {
                if (match.ValueSpan.StartsWith("$$"))
                {
                    Replace(span.Start + match.Index, 1, "");
                }
                else if (values.TryGetValue(match.Groups[1].Value, out string? value))
                {
                    Replace(span.Start + match.Index, match.Length, value.Replace(quote, quote + quote, StringComparison.Ordinal));
                }
            }
        }

        void Replace(int start, int length, string value)
        {
            result.Append(statement.Source, copied, start - copied).Append(value);
            copied = start + length;
            size.Check(result.Length, "The statement with its variables", statement);
        }
    }

    public static Dictionary<string, string> IgnoringCase(IEnumerable<KeyValuePair<string, string>>? variables) =>
        new((variables ?? []).Reverse().DistinctBy(pair => pair.Key, StringComparer.OrdinalIgnoreCase), StringComparer.OrdinalIgnoreCase);

    private static string Unquoted(SqlToken variable, Dictionary<string, string> values)
    {
        string name = variable.Value;
        if (!values.TryGetValue(name, out string? value))
        {
            string hint = SqlSuggestions.DidYouMean(name, values.Keys);
            throw new SqlException($"The variable {name} is not defined.{hint} Define it with DEFINE {name} = 'value'.", variable.Span);
        }

        value = value.Trim();
        return SqlLexer.Tokenize(value).Take(3).ToArray() switch
        {
            [{ Kind: SqlTokenKind.Number or SqlTokenKind.String or SqlTokenKind.QuotedName }] => value,

            // Without the space, a minus sign before the variable would start a comment.
            [{ Kind: SqlTokenKind.Symbol, Value: "-" or "+" }, { Kind: SqlTokenKind.Number }] => $" {value}",
            [{ Kind: SqlTokenKind.Word or SqlTokenKind.Number }, ..]
                when SqlLexer.MeasureTopicName(value) == value.Length && !value.EndsWith('-') => value,
            _ => throw new SqlException(
                $"The value of {name} is not a single name or literal. To use it as a string, write '${{{name}}}'.", variable.Span),
        };
    }

    [GeneratedRegex(@"\$?\$\{([\w@]+)\}")]
    private static partial Regex Reference();
}
