using System.Text.Json.Serialization;

namespace ActorBroker.Model;

/// <summary>The reason why a group is behind. Later releases may add values.</summary>
public enum LagCause
{
    /// <summary>The group keeps up, or the brokers do not report causes.</summary>
    None = 0,

    /// <summary>The group has unread records, and no member subscribes to them.</summary>
    NoMembers = 1,

    /// <summary>A member has unread records, and its committed offset does not move.</summary>
    StuckMember = 2,

    /// <summary>The members make progress, but records arrive faster.</summary>
    SlowMembers = 3,

    /// <summary>The group falls behind mostly in one partition, which receives far more records than the others.</summary>
    HotPartition = 4,

    /// <summary>The next record starts an open transaction, which blocks <c>read_committed</c> consumers.</summary>
    OpenTransaction = 5,

    /// <summary>The group rebalances repeatedly.</summary>
    RebalanceLoop = 6,

    /// <summary>A rebalance does not complete.</summary>
    StuckRebalance = 7,

    /// <summary>An operator has paused the group, or some of its partitions.</summary>
    Paused = 8,
}

/// <summary>How far a group, a queue or a sink connector is behind, and why.</summary>
public sealed class GroupLagReport
{
    /// <summary>Gets the group's id.</summary>
    public required string GroupId { get; init; }

    /// <summary>Gets the partitions in which the group has a position, and whose topics the caller may describe.</summary>
    public required IReadOnlyList<PartitionLagReport> Partitions { get; init; }

    /// <summary>
    /// Gets the partitions whose lag is unknown, because the members have yet to commit an offset although there are records.
    /// </summary>
    public IReadOnlyList<TopicPartition> UncommittedPartitions { get => field ?? []; init; }

    /// <summary>Gets the reason why the group is behind.</summary>
    public LagCause Cause { get; init; }

    /// <summary>Gets how long the cause has been observed; null without a cause.</summary>
    public TimeSpan? CauseDuration { get; init; }

    /// <summary>Gets the estimated time until the group has caught up; null unless its lag has been shrinking.</summary>
    public TimeSpan? CatchUpTime { get; init; }

    /// <summary>Gets the number of rebalances in the last five minutes, up to ten.</summary>
    public int RecentRebalances { get; init; }

    /// <summary>Gets what an operator has paused or is moving; null for nothing.</summary>
    public GroupSteering? Steering { get; init; }

    /// <summary>Gets the number of unread records, in the partitions where it is known.</summary>
    [JsonIgnore]
    public long Records => Partitions.Sum(static partition => partition.Records ?? 0);

    /// <summary>Gets the age of the oldest unread record; null if there is none, or its time is unknown.</summary>
    [JsonIgnore]
    public TimeSpan? Age => Partitions.Max(static partition => partition.Age);

    /// <summary>Gets whether <see cref="Records"/> is exact.</summary>
    [JsonIgnore]
    public bool IsExact => Partitions.All(static partition => partition.IsExact);
}

/// <summary>How far a group is behind in one partition.</summary>
public sealed class PartitionLagReport
{
    /// <summary>Gets the partition.</summary>
    public required TopicPartition Partition { get; init; }

    /// <summary>Gets the committed offset, or a share group's start offset.</summary>
    public long Offset { get; init; }

    /// <summary>Gets the high watermark; null if the partition's leader did not respond.</summary>
    public long? EndOffset { get; init; }

    /// <summary>
    /// Gets the number of unread records, without transaction markers and aborted, compacted or deleted records. It is null if the
    /// partition's leader did not respond.
    /// </summary>
    public long? Records { get; init; }

    /// <summary>
    /// Gets whether <see cref="Records"/> is exact. Otherwise offsets were counted in place of records: for Apache Kafka and release
    /// 1.0.0, in tiered storage, and in parts of a long backlog that the broker has yet to inspect.
    /// </summary>
    public bool IsExact { get; init; }

    /// <summary>Gets the offset of the next unread record; null if there is none, or it is unknown.</summary>
    public long? NextOffset { get; init; }

    /// <summary>Gets the age of that record by its timestamp; null if there is none, or it is unknown.</summary>
    public TimeSpan? Age { get; init; }

    /// <summary>Gets the number of offsets that were deleted before the group read them.</summary>
    public long DeletedRecords { get; init; }

    /// <summary>Gets whether <see cref="DeletedRecords"/> may consist of transaction markers and aborted records.</summary>
    public bool IsDeletionUncertain { get; init; }

    /// <summary>Gets how much of the topic's retention the next record has used, by time or size. At 1 it can be deleted.</summary>
    public double RetentionUsed { get; init; }

    /// <summary>Gets the time until <c>retention.ms</c> can delete the next record; null unless that is the nearer limit.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    /// <summary>Gets whether retention is about to delete unread records, and the group is not expected to read them in time.</summary>
    public bool IsAtRisk { get; init; }

    /// <summary>Gets the reason why the group is behind in this partition.</summary>
    public LagCause Cause { get; init; }

    /// <summary>Gets the producer whose open transaction blocks the next record; null if there is none.</summary>
    public long? BlockingProducerId { get; init; }

    /// <summary>Gets that producer's transactional id; null unless it is the cause, and the caller may describe it.</summary>
    public string? BlockingTransactionalId { get; internal set; }
}
