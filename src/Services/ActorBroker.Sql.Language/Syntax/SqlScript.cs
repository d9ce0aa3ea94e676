using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>Finds the statements of a script without parsing them.</summary>
internal static class SqlScript
{
    /// <summary>Returns each statement from its first token to its semicolon, which the last statement may omit.</summary>
    public static IReadOnlyList<SqlSpan> Split(string text)
    {
        List<SqlSpan> statements = [];
        SqlSpan? current = null;
        foreach (SqlToken token in Code(text))
        {
            if (!token.Is(";"))
            {
                current = current?.To(token.Span) ?? token.Span;
            }
            else if (current is { } finished)
            {
                statements.Add(finished.To(token.Span));
                current = null;
            }
        }

        return current is { } last ? [.. statements, last] : statements;
    }

    /// <summary>Returns whether the text ends with a semicolon that is outside quotes and comments.</summary>
    public static bool IsComplete(string text) => Code(text).LastOrDefault()?.Is(";") == true;

    /// <summary>Returns whether the text has only white space and comments.</summary>
    public static bool IsBlank(string text) => !Code(text).Any();

    private static IEnumerable<SqlToken> Code(string text) => SqlLexer.Tokenize(text).Where(token => token.Kind != SqlTokenKind.Comment);
}
