using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>A query, on its own or as part of another statement.</summary>
internal sealed record SelectStatement(SqlList<SelectItem> Items, SourceClause From) : SqlStatement
{
    public bool Distinct { get; init; }

    public SqlList<JoinClause> Joins { get; init; } = [];

    public WindowClause? Window { get; init; }

    public SqlExpression? Where { get; init; }

    public SqlList<SqlExpression> GroupBy { get; init; } = [];

    public SqlList<SqlExpression> PartitionBy { get; init; } = [];

    public SqlExpression? Having { get; init; }

    public SqlList<OrderByItem> OrderBy { get; init; } = [];

    public SqlEmit Emit { get; init; }

    public long? Limit { get; init; }
}

/// <summary>A query that is not in the streaming dialect, and may be standard SQL. It can be part of a one-off INSERT.</summary>
/// <param name="DialectError">Why the streaming dialect rejects it.</param>
internal sealed record StandardStatement(SqlSpan Query, SqlException DialectError) : SqlStatement
{
    public SqlName? Target { get; init; }

    public SqlList<WithProperty> Properties { get; init; } = [];
}

internal enum SqlEmit { None, Changes, Final }

internal abstract record SelectItem : SqlNode;

internal sealed record SelectExpression(SqlExpression Expression, string? Alias) : SelectItem;

/// <summary><c>*</c> or <c>source.*</c>.</summary>
internal sealed record SelectAllColumns(string? Qualifier) : SelectItem;

/// <summary><c>struct->*</c>.</summary>
internal sealed record SelectAllFields(SqlExpression Target) : SelectItem;

/// <summary>A stream, table or topic that a query reads.</summary>
internal sealed record SourceClause(SqlName Name, string? Alias) : SqlNode;

internal enum SqlJoinKind { Inner, Left, Right, Full }

internal sealed record JoinClause(SqlJoinKind Kind, SourceClause Source, WithinClause? Within, SqlExpression On) : SqlNode;

internal sealed record WithinClause(TimeSpan Before, TimeSpan After, TimeSpan? Grace) : SqlNode;

internal enum SqlWindowKind { Tumbling, Hopping, Session }

/// <param name="Size">The size of the window, or the inactivity gap of a session.</param>
/// <param name="Advance">Set only for a hopping window.</param>
internal sealed record WindowClause(SqlWindowKind Kind, TimeSpan Size, TimeSpan? Advance, TimeSpan? Retention, TimeSpan? Grace) : SqlNode;

/// <param name="NullsFirst">Null unless the item has NULLS FIRST or NULLS LAST.</param>
internal sealed record OrderByItem(SqlExpression Expression, bool Descending, bool? NullsFirst) : SqlNode;
