using System.Runtime.CompilerServices;
using ActorBroker.Sql.Language.Diagnostics;
using Parlot;
using Parlot.Fluent;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>The state of one parse: the tokens, the nesting depth, and what was expected at the furthest failure.</summary>
internal sealed class SqlParseContext(SqlSpan range, SqlLimit nesting) : ParseContext(new Scanner(range.Text), disableLoopDetection: true)
{
    /// <summary>The depth that the later, recursive passes handle on any thread's stack, whatever the setting allows.</summary>
    public const int MaxSupportedDepth = 500;

    private readonly SqlToken?[] tokens = new SqlToken?[range.Length + 1];
    private readonly List<string> expected = [];
    private int failedAt = range.Start;

    /// <summary>Gets the end of the last consumed token, as an index into the script.</summary>
    public int Position => range.Start + Scanner.Cursor.Offset;

    public SqlToken Next => TokenAt(Position);

    /// <summary>Gets the text from the start of the next token.</summary>
    public ReadOnlySpan<char> Remaining => range.Source.AsSpan(Next.Span.Start..range.End);

    public int Depth { get; set; }

    /// <summary>Gets or sets the position at which failures are not recorded, because an enclosing rule describes them.</summary>
    public int MutedAt { get; set; } = -1;

    /// <summary>Gets or sets the last alias without AS, which may really be a misspelt keyword.</summary>
    public SqlToken? LastBareAlias { get; set; }

    /// <summary>Gets the results of recursive rules by position. They keep backtracking from taking exponential time.</summary>
    public Dictionary<(object Rule, int Position), (SqlNode? Node, TextPosition End)> Memo { get; } = [];

    public void Consume(SqlSpan span) => Scanner.Cursor.Advance(span.End - Position);

    /// <summary>Returns the span from the first token after <paramref name="start"/> to the last consumed token.</summary>
    public SqlSpan SpanFrom(int start)
    {
        SqlSpan first = TokenAt(start).Span;
        return first with { Length = Math.Max(0, Position - first.Start) };
    }

    public void Expect(string? description)
    {
        if (description is null || Position < failedAt || Position == MutedAt)
        {
            return;
        }

        if (Position > failedAt)
        {
            expected.Clear();
            failedAt = Position;
        }

        expected.Add(description);
    }

    public void CheckDepth(int depth, string subject, SqlSpan span)
    {
        nesting.Check(depth, subject, span);
        if (depth > MaxSupportedDepth || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new SqlLimitException($"{subject} is too deep for any value of {nesting.Setting}. Simplify the statement.", span);
        }
    }

    public SqlException Failure() => SqlSyntaxErrors.Unexpected(
        TokenAt(failedAt), [.. expected.Distinct()], LastBareAlias?.Span.End == failedAt ? LastBareAlias : null);

    private SqlToken TokenAt(int position)
    {
        ref SqlToken? token = ref tokens[position - range.Start];
        while (token is null or { Kind: SqlTokenKind.Comment })
        {
            token = SqlLexer.Read(range, token?.Span.End ?? position);
        }

        return token;
    }
}
