namespace ActorBroker.Model.Options;

/// <summary>Share groups (KIP-932), and the coordinators of their partitions' states.</summary>
public sealed record ShareOptions : HeartbeatGroupOptions
{
    /// <summary>Kafka: group.share.max.size. Members of one group.</summary>
    public int MaxSize { get; init; } = 200;

    /// <summary>Kafka: group.share.max.share.sessions. Members that read from one node at a time.</summary>
    public int MaxSessions { get; init; } = 2_000;

    /// <summary>Kafka: group.share.record.lock.duration.ms. How long a member has a record before others may have it.</summary>
    public int RecordLockDurationMs { get; init; } = 30_000;

    /// <summary>Kafka: group.share.min.record.lock.duration.ms. The shortest that a group may set.</summary>
    public int MinRecordLockDurationMs { get; init; } = 15_000;

    /// <summary>Kafka: group.share.max.record.lock.duration.ms. The longest that a group may set.</summary>
    public int MaxRecordLockDurationMs { get; init; } = 60_000;

    /// <summary>Kafka: group.share.delivery.count.limit. How often a record is delivered before it is given up.</summary>
    public int DeliveryCountLimit { get; init; } = 5;

    /// <summary>Kafka: group.share.min.delivery.count.limit. The smallest that a group may set.</summary>
    public int MinDeliveryCountLimit { get; init; } = 2;

    /// <summary>Kafka: group.share.max.delivery.count.limit. The largest that a group may set.</summary>
    public int MaxDeliveryCountLimit { get; init; } = 10;

    /// <summary>Kafka: group.share.partition.max.record.locks. Records of a partition that a group may have out: from the first that is not done to the last that was delivered.</summary>
    public int PartitionMaxRecordLocks { get; init; } = 2_000;

    /// <summary>Kafka: group.share.min.partition.max.record.locks. The smallest that a group may set.</summary>
    public int MinPartitionMaxRecordLocks { get; init; } = 100;

    /// <summary>Kafka: group.share.max.partition.max.record.locks. The largest that a group may set.</summary>
    public int MaxPartitionMaxRecordLocks { get; init; } = 4_000;

    /// <summary>Kafka: errors.deadletterqueue.topic.name.prefix. How the names of dead-letter topics begin; empty for any name.</summary>
    public string DeadLetterTopicPrefix { get; init; } = "dlq.";

    /// <summary>Kafka: errors.deadletterqueue.auto.create.topics.enable. Whether a dead-letter topic that is missing is created when there is something for it.</summary>
    public bool CreatesDeadLetterTopics { get; init; }

    /// <summary>Kafka: group.share.initialize.retry.interval.ms. When a partition is tried again whose state for a group could not be begun.</summary>
    public int InitializeRetryIntervalMs { get; init; } = 30_000;

    /// <summary>Kafka: share.coordinator.snapshot.update.records.per.snapshot. Changes of a share partition's state that are stored by themselves before all of it is stored again.</summary>
    public int StateUpdatesPerSnapshot { get; init; } = 500;

    /// <summary>Kafka: share.coordinator.cold.partition.snapshot.interval.ms. When all of a state is stored again that does not change any more.</summary>
    public int StateColdIntervalMs { get; init; } = 300_000;

    /// <summary>Kafka: share.coordinator.state.topic.prune.interval.ms. How often records of __share_group_state are deleted that nobody needs any more.</summary>
    public int StatePruneIntervalMs { get; init; } = 300_000;

    /// <summary>Kafka: share.coordinator.write.timeout.ms. How long a change may wait until it is stored.</summary>
    public int StateWriteTimeoutMs { get; init; } = 5_000;

    /// <summary>Kafka: share.coordinator.load.buffer.size. How much of a partition of __share_group_state is read at once when a node begins to coordinate it; a larger batch is still read whole.</summary>
    public int StateLoadBufferBytes { get; init; } = 5 * 1024 * 1024;

    /// <summary>Kafka: share.coordinator.state.topic.num.partitions. Partitions of __share_group_state, settled when the topic is created; a share partition's place depends on their number.</summary>
    public int StateTopicPartitions { get; init; } = 50;

    /// <summary>Kafka: share.coordinator.state.topic.replication.factor. Replicas of __share_group_state; at most the number of nodes.</summary>
    public short StateTopicReplicationFactor { get; init; } = 1;

    /// <summary>Kafka: share.coordinator.state.topic.min.isr. Replicas of it that must be in sync for an acknowledgement to count.</summary>
    public int StateTopicMinInSyncReplicas { get; init; } = 1;

    /// <summary>Kafka: share.coordinator.state.topic.segment.bytes. Size of a segment of __share_group_state.</summary>
    public int StateTopicSegmentBytes { get; init; } = 100 * 1024 * 1024;
}
