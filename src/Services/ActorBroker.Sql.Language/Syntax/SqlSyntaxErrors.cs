using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>Builds the message of a syntax error, with hints for common mistakes.</summary>
internal static class SqlSyntaxErrors
{
    public const string Expression = "an expression";
    public const string Name = "a name";
    public const string QuotedString = "a string in single quotes";
    public const string End = "the end of the statement";

    private const int MaxShownLength = 40;

    /// <param name="alias">The preceding token, if it was read as an alias without AS.</param>
    public static SqlException Unexpected(SqlToken found, string[] expected, SqlToken? alias)
    {
        if (found.Kind == SqlTokenKind.Unterminated)
        {
            string message = found.Value[0] switch
            {
                '/' => "The comment is not closed. Add */ at its end.",
                '\'' => "The string is not closed. Add ' at its end, and write '' for a quote inside it.",
                var quote => $"The quoted name is not closed. Add {quote} at its end.",
            };
            return new SqlException(message, found.Span);
        }

        if (found.Span.Source.AsSpan(found.Span.End) is ['\0', ..])
        {
            found = new SqlToken(SqlTokenKind.Symbol, "\0", found.Span with { Start = found.Span.End, Length = 1 });
        }

        string hint = Hint(found, expected);
        if (alias is { Kind: SqlTokenKind.Word } && !hint.EndsWith('?')
            && SqlSuggestions.Closest(alias.Value, expected.Where(SqlKeywords.Clauses.Contains)) is { } keyword)
        {
            return new SqlException($"Unexpected {Describe(alias)}. Did you mean {keyword}?", alias.Span);
        }

        string choices = expected.Length > 1 ? $"{string.Join(", ", expected[..^1])} or {expected[^1]}" : string.Concat(expected);
        return new SqlException($"Expected {choices}, but found {Describe(found)}.{hint}", found.Span);
    }

    private static string Describe(SqlToken token) => token.Kind switch
    {
        SqlTokenKind.End => End,
        SqlTokenKind.String => "a string",
        SqlTokenKind.QuotedName => token.Value.Length == 0 ? "an empty name" : "a quoted name",
        SqlTokenKind.Symbol when !char.IsBetween(token.Value[0], '!', '~') =>
            $"the character U+{token.Value.EnumerateRunes().First().Value:X4}",
        _ => token.Span.Length > MaxShownLength ? $"'{token.Span.Text[..MaxShownLength]}...'" : $"'{token.Span.Text}'",
    };

    private static string Hint(SqlToken found, string[] expected)
    {
        bool wantsName = expected.Contains(Name) || expected.Contains(Expression);
        return (found.Kind, found.Value) switch
        {
            (SqlTokenKind.Symbol, "\0" or "\uFFFD") => " The script may be in UTF-16 or a legacy encoding. Save it as UTF-8.",
            (SqlTokenKind.Symbol, "\u2018" or "\u2019" or "\u201C" or "\u201D") => " Replace typographic quotes with straight quotes.",
            (SqlTokenKind.Symbol, "=") when expected.Contains(Expression) => " Compare values with a single '='.",
            (SqlTokenKind.Symbol, "*") when expected is [Expression, "')'"] => " Did you mean COUNT(*)?",
            (SqlTokenKind.Word, "WHERE" or "GROUP" or "HAVING" or "ORDER" or "EMIT" or "WINDOW") when expected.Contains(End) =>
                " A query's clauses are in the order WINDOW, WHERE, GROUP BY, PARTITION BY, HAVING, ORDER BY, EMIT, LIMIT.",
            (SqlTokenKind.Symbol, ".") => " Use -> to read a field of a struct, and backticks around a name that contains a dot.",
            (SqlTokenKind.Symbol, "(") when expected is [Name] => " Subqueries are for queries that end.",
            (SqlTokenKind.Word, "SELECT") when wantsName => " Subqueries are for queries that end.",
            (SqlTokenKind.Word, "UNION" or "OVER" or "CROSS" or "OFFSET") => $" {found.Value} is for queries that end.",
            (SqlTokenKind.Word, "UPDATE") => " UPDATE is not supported.",
            (SqlTokenKind.Word, "SELECT" or "CREATE" or "INSERT" or "DROP" or "SHOW" or "SET") when expected.Contains(End) =>
                " Separate statements with a semicolon.",
            (SqlTokenKind.Word, var word) when wantsName && SqlKeywords.Reserved.Contains(word) =>
                $" {word} is a reserved word; to use it as a name, write `{word}`.",
            (SqlTokenKind.Word, var word) => SqlSuggestions.DidYouMean(word, expected.Where(SqlKeywords.All.Contains)),
            _ => "",
        };
    }
}
