using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>A node of the syntax tree. Nodes are equal if their structure is equal, regardless of their position.</summary>
/// <remarks>The parser folds unquoted names to upper case, so compare names ordinally.</remarks>
internal abstract record SqlNode
{
    public SqlSpan Span { get; init; }

    public virtual bool Equals(SqlNode? other) => other is not null && EqualityContract == other.EqualityContract;

    public override int GetHashCode() => EqualityContract.GetHashCode();
}

/// <summary>The name of a stream, table, topic, type, query, connector or inserted column.</summary>
/// <param name="Value">The name, in upper case unless it was quoted.</param>
internal sealed record SqlName(string Value) : SqlNode
{
    /// <summary>Gets the name as it was written, without quotes. Topic names are case-sensitive and use this form.</summary>
    public string Written { get; init; } = Value;

    public bool IsQuoted { get; init; }

    public bool Equals(SqlName? other) => Value == other?.Value;

    public override int GetHashCode() => Value.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => Value;
}
