using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Balancing;

/// <param name="Moves">At most one for each partition, the most urgent first. They are valid even if there are refusals.</param>
/// <param name="Refusals">The required changes that are impossible.</param>
/// <param name="Brokers">Every broker's load before and after the moves, ordered by id.</param>
internal sealed record BalancePlan(
    IReadOnlyList<BalanceMove> Moves, IReadOnlyList<BalanceRefusal> Refusals, IReadOnlyList<BrokerBalance> Brokers)
{
    /// <summary>Gets the number of bytes to copy.</summary>
    public long Bytes => Moves.Sum(static move => move.Bytes);
}

/// <summary>Why a partition moves, in order of urgency.</summary>
internal enum MoveReason
{
    LostBroker,
    FullDisk,
    Drain,
    ReplicationFactor,
    Rack,
    Maintenance,
    DiskUse,
    TopicSpread,
    ReplicaCount,
    Leaders,
    Traffic,
}

/// <param name="To">The preferred leader first. Equals <paramref name="From"/> if only an election is needed.</param>
/// <param name="Leader">The leader afterwards: the preferred one, unless that broker cannot lead now.</param>
/// <param name="Bytes">The number of bytes to copy, over all added replicas.</param>
internal sealed record BalanceMove(
    TopicPartition Partition, ImmutableArray<int> From, ImmutableArray<int> To, int Leader, long Bytes, MoveReason Reason)
{
    public IEnumerable<int> Added => To.Except(From);

    public IEnumerable<int> Removed => From.Except(To);

    /// <summary>Gets the reason as a phrase for tables and logs.</summary>
    public string Explanation => Reason switch
    {
        MoveReason.LostBroker => "rebuilds a replica of a lost broker",
        MoveReason.FullDisk => "relieves a full disk",
        MoveReason.Drain => "drains a broker",
        MoveReason.ReplicationFactor => "changes the replication factor",
        MoveReason.Rack => "spreads replicas over racks",
        MoveReason.Maintenance => "moves the leader off a broker in maintenance",
        MoveReason.DiskUse => "evens out disk use",
        MoveReason.TopicSpread => "spreads the topic over brokers",
        MoveReason.ReplicaCount => "evens out replica counts",
        MoveReason.Leaders => "evens out leaders",
        _ => "evens out traffic",
    };
}

/// <summary>What prevents a required move.</summary>
internal enum BalanceObstacle
{
    TooFewBrokers,
    TooFewRacks,
    NoCapacity,
    NoInSyncReplica,
    Pinned,
}

/// <param name="Message">Names the partition, the obstacle and the remedy.</param>
internal sealed record BalanceRefusal(TopicPartition Partition, BalanceObstacle Obstacle, string Message);

/// <summary>One row of the before-and-after table.</summary>
internal sealed record BrokerBalance(BrokerLoad Broker, BrokerTotals Before, BrokerTotals After);

/// <param name="BytesPerSecond">The traffic of the partitions that the broker leads.</param>
internal readonly record struct BrokerTotals(int Replicas, int Leaders, long Bytes, long BytesPerSecond);
