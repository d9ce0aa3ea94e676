using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>Parses a user's statement, and sets aside a query that only DuckDB may understand.</summary>
internal static class SqlStandardParser
{
    private static readonly string[] QueryStarts = ["SELECT", "WITH", "FROM", "VALUES", "(", "PIVOT", "UNPIVOT", "SUMMARIZE"];

    /// <inheritdoc cref="SqlParser.ParseStatement(SqlSpan, SqlLimits?, IReadOnlyDictionary{string, string}?)"/>
    public static SqlStatement ParseStatement(SqlSpan span, SqlLimits limits, IReadOnlyDictionary<string, string> variables)
    {
        try
        {
            return SqlParser.ParseStatement(span, limits, variables);
        }
        catch (SqlException error) when (error is not SqlLimitException)
        {
            var tokens = CodeOf(SqlVariableExpander.Expand(span, variables, limits.StatementSize));
            var isContinuous = tokens.Zip(tokens.Skip(1))
                .Any(static pair => pair.First.Is("EMIT") && (pair.Second.Is("CHANGES") || pair.Second.Is("FINAL")));
            if (isContinuous || tokens.Exists(static token => token.Kind == SqlTokenKind.Unterminated) || Find(tokens) is not { } found)
            {
                throw;
            }

            return found;

            SqlStatement? Find(List<SqlToken> rest) => rest switch
            {
                [var first, _, ..] when first.Is("EXPLAIN") && !rest[1].Is("EXPLAIN") =>
                    Find(rest[1..]) is { } inner ? WithText(new ExplainStatement(inner), rest) : null,
                [var first, _, ..] when first.Is("INSERT") => FindInsert(rest, error, limits),
                [var first, _, ..] when QueryStarts.Any(first.Is) => WithText(new StandardStatement(SpanOf(rest), error), rest),
                _ => null,
            };
        }
    }

    /// <summary>Returns the tokens without comments and without the final semicolon.</summary>
    public static List<SqlToken> CodeOf(SqlSpan span) =>
        [.. SqlLexer.Tokenize(span).Where(static token => token.Kind != SqlTokenKind.Comment && !token.Is(";"))];

    /// <summary>Returns the names in a query in upper case, and an asterisk if it has a wildcard.</summary>
    public static HashSet<string> WordsOf(SqlSpan query)
    {
        var tokens = query.IsKnown ? CodeOf(query) : [];
        return
        [
            .. tokens.Where((token, i) => token.Kind is SqlTokenKind.Word or SqlTokenKind.QuotedName
                    || (token.Is("*") && i > 0 && tokens[i - 1].Value is "SELECT" or "DISTINCT" or "," or "." or "->"))
                .Select(static token => token.Value.ToUpperInvariant()),
        ];
    }

    private static SqlSpan SpanOf(List<SqlToken> tokens) => tokens[0].Span.To(tokens[^1].Span);

    private static SqlStatement WithText(SqlStatement statement, List<SqlToken> tokens) =>
        statement with { Span = SpanOf(tokens), Text = $"{SpanOf(tokens).Text};" };

    /// <summary>Parses the part before the query with a stand-in query, which keeps the positions of that part.</summary>
    private static SqlStatement? FindInsert(List<SqlToken> tokens, SqlException error, SqlLimits limits)
    {
        const string StandIn = " SELECT * FROM t";
        for (var i = 3; i + 1 < tokens.Count && !tokens[i].Is("VALUES"); i++)
        {
            var isProperties = (tokens[i].Is("WITH") && tokens[i + 1].Is("(")) || (tokens[i].Is("(") && tokens[i - 1].Is("WITH"));
            if (isProperties || !QueryStarts.Any(tokens[i].Is) || tokens[i - 1].Is(".") || tokens[i - 1].Is("-"))
            {
                continue;
            }

            // A list of columns belongs to INSERT … VALUES.
            if (tokens[i].Is("(") && !QueryStarts.Any(tokens[i + 1].Is))
            {
                return null;
            }

            var (start, end) = (tokens[0].Span, tokens[i].Span.Start);
            var head = start with { Source = start.Source![..end] + StandIn, Length = end - start.Start + StandIn.Length };
            var insert = (InsertSelectStatement)SqlParser.ParseStatement(head, limits);
            return WithText(
                new StandardStatement(SpanOf(tokens[i..]), error) { Target = insert.Target, Properties = insert.Properties }, tokens);
        }

        return null;
    }
}
