namespace ActorBroker.Sql.Language.Diagnostics;

/// <summary>An error in a user's statement or data, as opposed to a bug or an unavailable cluster.</summary>
internal class SqlException(string message, SqlSpan span = default, Exception? innerException = null) : Exception(message, innerException)
{
    public SqlSpan Span { get; } = span;

    /// <summary>Returns the text to show to users: the line and column, the message, and the source line with a caret.</summary>
    public string Render() => Span.IsKnown ? $"Line {Span.Line}, column {Span.Column}: {Message}\n{Span.Excerpt()}" : Message;
}

/// <summary>A statement exceeded one of the <see cref="SqlLimits"/>. It fails the query, rather than one value or row.</summary>
internal sealed class SqlLimitException(string message, SqlSpan span = default) : SqlException(message, span);
