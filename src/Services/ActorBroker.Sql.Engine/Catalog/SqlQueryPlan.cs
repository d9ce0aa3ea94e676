using System.Text.Json.Serialization;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Catalog;

internal enum SqlJoinMethod
{
    StreamStream,
    StreamTable,
    TableTable,
    ForeignKey,
}

/// <summary>
/// A query's physical plan, as stored in the command topic (docs/formats/sql-plan.md). It records every decision that
/// shapes stores and internal topics. Expressions are SQL text over the fields of <paramref name="Row"/>.
/// </summary>
internal sealed record SqlQueryPlan(
    IReadOnlyList<SqlPlanInput> Inputs, IReadOnlyList<SqlPlanField> Row, IReadOnlyList<SqlPlanOutput> Outputs, bool IsTable)
{
    public const int CurrentSemantics = 2;

    /// <summary>Gets the rules that its results follow. Release 0.4.0 stored no number, and its rules are 1.</summary>
    public int Semantics { get; init; } = 1;

    [JsonIgnore]
    public bool IsLegacy => Semantics < 2;

    /// <summary>Gets the joins. Join n adds input n + 1.</summary>
    public IReadOnlyList<SqlJoinStep> Joins { get; init; } = [];

    public string? Where { get; init; }

    /// <summary>Gets the table function calls, whose results are the last fields of the row.</summary>
    public IReadOnlyList<string> TableFunctions { get; init; } = [];

    /// <summary>Gets the new key, if there is one. An empty list removes the key.</summary>
    public IReadOnlyList<string>? PartitionBy { get; init; }

    public SqlAggregateStep? Aggregation { get; init; }

    /// <summary>Gets the store that holds the resulting table.</summary>
    public string? Store { get; init; }

    /// <summary>Gets a value indicating whether the hash of a key in <see cref="Store"/> gives its partition.</summary>
    public bool IsRoutable { get; init; }

    /// <summary>Gets the target. Push queries and the queries of source tables have none.</summary>
    public SqlSource? Sink { get; init; }

    [JsonIgnore]
    public IEnumerable<SqlSource> Sources => Inputs.Select(static input => input.Source);

    [JsonIgnore]
    public IReadOnlyList<SqlSourceColumn> Columns => [.. Outputs.Select(static output => output.Column)];
}

/// <summary>A field of a row. Expressions refer to it as <c>source.name</c>.</summary>
internal sealed record SqlPlanField(string Source, string Name, SqlType Type);

/// <summary>A source, the index of its first field in the query's row, and the indexes of its own fields that are read.</summary>
internal sealed record SqlPlanInput(SqlSource Source, int Offset, IReadOnlyList<int> Reads);

internal sealed record SqlPlanOutput(SqlSourceColumn Column, string Expression)
{
    /// <summary>Gets the column's index in the record key, in which window bounds follow the key columns.</summary>
    public int? KeyIndex { get; init; }
}

/// <summary>A join. The names of its stores and topics start with <paramref name="Name"/>.</summary>
internal sealed record SqlJoinStep(string Name, SqlJoinMethod Method, SqlJoinSide Left, SqlJoinSide Right)
{
    /// <summary>Gets the input whose key format encodes the join key, or null for the internal format.</summary>
    public int? KeyInput { get; init; }

    /// <summary>Gets the field that receives a synthetic key.</summary>
    public int? KeySlot { get; init; }

    public SqlJoinInterval? Within { get; init; }
}

internal sealed record SqlJoinSide(string Key, bool KeepsUnmatched, bool Repartitions);

internal sealed record SqlJoinInterval(long BeforeMs, long AfterMs, long GraceMs, bool EmitsEagerly);

/// <summary>An aggregation. HAVING and the outputs read its <paramref name="Row"/>: keys, results of calls, window bounds.</summary>
internal sealed record SqlAggregateStep(
    string Name, IReadOnlyList<string> Keys, IReadOnlyList<string> Calls, IReadOnlyList<SqlPlanField> Row, bool Repartitions)
{
    /// <summary>Gets the fields that the calls read. Only these are repartitioned or stored.</summary>
    public IReadOnlyList<SqlPlanField> Arguments { get; init; } = [];

    public SqlWindowStep? Window { get; init; }

    public string? Having { get; init; }
}

/// <summary>The windows of an aggregation. For sessions, the size is the inactivity gap.</summary>
internal sealed record SqlWindowStep(SqlKeyWindowKind Kind, long SizeMs, long AdvanceMs, long GraceMs, long RetentionMs, bool EmitsFinal);
