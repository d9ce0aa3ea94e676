using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Balancing;

/// <summary>The planner's input. A broker that holds replicas but is not listed counts as offline.</summary>
internal sealed record ClusterLoad(IReadOnlyList<BrokerLoad> Brokers, IReadOnlyList<PartitionLoad> Partitions)
{
    /// <summary>Returns the cluster as it will be once the moves have completed.</summary>
    public ClusterLoad After(IEnumerable<BalanceMove> moves)
    {
        var byPartition = moves.ToDictionary(static move => move.Partition);
        return this with { Partitions = [.. Partitions.Select(Apply)] };

        PartitionLoad Apply(PartitionLoad partition) => byPartition.TryGetValue(partition.Partition, out var move)
            ? partition with { Replicas = move.To, Leader = move.Leader, OutOfSync = [.. partition.OutOfSync.Where(move.To.Contains)] }
            : partition;
    }
}

/// <summary>What the planner may do with a broker.</summary>
internal enum BrokerAvailability
{
    /// <summary>Accepts replicas and leaders.</summary>
    Active,

    /// <summary>Temporarily down. Keeps its replicas and accepts nothing.</summary>
    Offline,

    /// <summary>Keeps its replicas, accepts nothing and is to lead nothing.</summary>
    Maintenance,

    /// <summary>Is being decommissioned. All its replicas move away.</summary>
    Draining,

    /// <summary>Permanently down. Its replicas are rebuilt elsewhere.</summary>
    Lost,
}

/// <param name="Rack">Null if the broker shares a rack with no other broker.</param>
internal sealed record BrokerLoad(int Id, string? Rack = null, BrokerAvailability Availability = BrokerAvailability.Active)
{
    /// <summary>Gets whether all log directories are cordoned. The broker keeps and leads its replicas, but accepts no more.</summary>
    public bool IsCordoned { get; init; }

    /// <summary>Gets the size of the broker's volumes, without the free space of cordoned directories. Null if unknown.</summary>
    public long? CapacityBytes { get; init; }

    /// <summary>Gets the part of the capacity that is used by anything other than the listed partitions.</summary>
    public long OtherBytes { get; init; }
}

/// <param name="Replicas">The preferred leader first. For a partition that is being reassigned, the target replicas.</param>
/// <param name="Bytes">The local size of one replica. Segments that are only in the remote tier do not count.</param>
internal sealed record PartitionLoad(TopicPartition Partition, ImmutableArray<int> Replicas, long Bytes)
{
    /// <summary>Gets the current leader, by default the preferred one. Negative for an offline partition, which cannot move.</summary>
    public int Leader { get; init; } = Replicas[0];

    /// <summary>Gets the replicas outside the ISR. They are never made leaders, and are the first to be removed.</summary>
    public ImmutableArray<int> OutOfSync { get; init; } = [];

    /// <summary>Gets the rate at which clients produce and consume.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>Gets whether the partition must stay as it is, for example during a reassignment. Its load still counts.</summary>
    public bool IsPinned { get; init; }
}
