using ActorBroker.Client.Serdes;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Engine.Topologies;

internal sealed record SqlTopologyOptions(SqlLimits Limits)
{
    public RecordCodec? Registry { get; init; }

    public SqlFunctionRegistry Functions { get; init; } = SqlFunctionRegistry.Default;

    /// <summary>Gets the receiver of failed expressions, for the processing log.</summary>
    public Action<Exception>? OnError { get; init; }

    /// <summary>Gets the receiver of a push query's rows. The flag marks a tombstone, which has only its key columns.</summary>
    public Action<object?[], bool>? OnRow { get; init; }
}

/// <summary>A plan compiled to Streams operators.</summary>
internal sealed record SqlTopology(StreamTopology Topology, SqlMaterialization? Table)
{
    public static SqlTopology Build(SqlQueryPlan plan, SqlTopologyOptions options) => plan.Semantics <= SqlQueryPlan.CurrentSemantics
        ? new SqlTopologyBuilder(plan, options).Build()
        : throw new SqlException("A later release created this query, and this node would compute other results. Upgrade the node.");
}
