using ActorBroker.Client.Serdes;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Engine.Topologies;

internal sealed record SqlTopologyOptions(SqlLimits Limits)
{
    public RecordCodec? Registry { get; init; }

    /// <summary>Gets the receiver of failed expressions, for the processing log.</summary>
    public Action<Exception>? OnError { get; init; }

    /// <summary>Gets the receiver of a push query's rows. The flag marks a tombstone, which has only its key columns.</summary>
    public Action<object?[], bool>? OnRow { get; init; }
}

/// <summary>A plan compiled to Streams operators.</summary>
internal sealed record SqlTopology(StreamTopology Topology, SqlMaterialization? Table)
{
    public static SqlTopology Build(SqlQueryPlan plan, SqlTopologyOptions options) => new SqlTopologyBuilder(plan, options).Build();
}
