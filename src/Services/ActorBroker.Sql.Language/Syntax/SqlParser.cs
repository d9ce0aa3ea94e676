using System.Collections.ObjectModel;
using System.Text;
using ActorBroker.Sql.Language.Diagnostics;
using Parlot;
using Parlot.Fluent;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>Parses text into syntax trees. All methods are thread-safe and throw <see cref="SqlException"/> for bad input.</summary>
internal static class SqlParser
{
    // Stored text was accepted under the limits of its time, and must stay readable if they are lowered.
    private static readonly SqlLimits StoredTextLimits = new()
    {
        StatementSize = SqlLimits.Default.StatementSize with { Value = int.MaxValue },
        Nesting = SqlLimits.Default.Nesting with { Value = SqlParseContext.MaxSupportedDepth },
    };

    /// <summary>Parses all statements. DEFINE and UNDEFINE affect the later statements, but not the caller's variables.</summary>
    public static IReadOnlyList<SqlStatement> ParseScript(
        string text, SqlLimits? limits = null, IReadOnlyDictionary<string, string>? variables = null)
    {
        Dictionary<string, string> current = SqlVariableExpander.IgnoringCase(variables);
        List<SqlStatement> statements = [];
        long growth = 0;
        foreach (SqlSpan span in SqlScript.Split(text))
        {
            SqlStatement statement = ParseStatement(span, limits, current);
            growth += statement.Span.Length - span.Length;
            (limits ?? SqlLimits.Default).StatementSize.Check(growth, "The text that variables add to the script", span);
            statements.Add(statement);
            if (statement is DefineStatement define)
            {
                current[define.Name] = define.Value;
            }
            else if (statement is UndefineStatement undefine)
            {
                current.Remove(undefine.Name);
            }
        }

        return statements;
    }

    /// <summary>Parses text that has exactly one statement.</summary>
    public static SqlStatement ParseStatement(
        string text, SqlLimits? limits = null, IReadOnlyDictionary<string, string>? variables = null) => SqlScript.Split(text) switch
        {
            [var only] => ParseStatement(only, limits, variables),
            [_, var second, ..] => throw new SqlException("Expected one statement, but found several. Send them one at a time.", second),
            _ => throw new SqlException("The text contains no statement.", Whole(text)),
        };

    /// <summary>Parses one result of <see cref="SqlScript.Split"/>. Errors have their position in the whole script.</summary>
    public static SqlStatement ParseStatement(SqlSpan span, SqlLimits? limits = null, IReadOnlyDictionary<string, string>? variables = null)
    {
        limits ??= SqlLimits.Default;
        limits.StatementSize.Check(span.Length, "The statement", span);
        span = SqlVariableExpander.Expand(span, variables ?? ReadOnlyDictionary<string, string>.Empty, limits.StatementSize);

        // A command that only runs a query starts faster if it does not build the rest of the grammar.
        return SqlLexer.Read(span, span.Start).Is("SELECT")
            ? Parse(SqlQueryGrammar.Query, span, limits)
            : ParseAnyStatement(span, limits);
    }

    /// <summary>Parses an expression, without substituting variables. Omit the limits only for stored text.</summary>
    public static SqlExpression ParseExpression(string text, SqlLimits? limits = null) =>
        Parse(SqlExpressionGrammar.Expression, Whole(text), limits ?? StoredTextLimits);

    public static SqlTypeSyntax ParseType(string text) => Parse(SqlExpressionGrammar.DataType, Whole(text), StoredTextLimits);

    /// <summary>Parses a duration such as <c>10 SECONDS</c>.</summary>
    public static TimeSpan ParseDuration(string text) => Parse(SqlTerminals.Duration, Whole(text), SqlLimits.Default);

    private static SqlStatement ParseAnyStatement(SqlSpan span, SqlLimits limits) => Parse(SqlStatementGrammar.Statement, span, limits);

    private static SqlSpan Whole(string text) => new(text, 0, text.Length);

    private static T Parse<T>(Parser<T> rule, SqlSpan span, SqlLimits limits)
    {
        limits.StatementSize.Check(Encoding.UTF8.GetByteCount(span.Source.AsSpan(span.Start, span.Length)), "The statement", span);
        SqlParseContext context = new(span, limits.Nesting);
        ParseResult<T> result = default;
        ParseResult<SqlToken> end = default;
        bool matched = rule.Parse(context, ref result) && SqlTerminals.EndOfStatement.Parse(context, ref end);
        return matched ? result.Value : throw context.Failure();
    }
}
