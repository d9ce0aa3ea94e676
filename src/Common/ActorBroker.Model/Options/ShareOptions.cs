namespace ActorBroker.Model.Options;

/// <summary>Share groups (KIP-932) and the coordinators of their state.</summary>
public sealed record ShareOptions : HeartbeatGroupOptions
{
    /// <summary>Maximum members in a group.</summary>
    [NodeSetting("max-size", Min = 1, Max = 1_000, Kafka = "group.share.max.size")]
    public int MaxSize { get; init; } = 200;

    /// <summary>Maximum concurrent share sessions per node.</summary>
    [NodeSetting("max-sessions", Min = 1, Kafka = "group.share.max.share.sessions")]
    public int MaxSessions { get; init; } = 2_000;

    /// <summary>How long a member holds the lock on a record before the record can be redelivered.</summary>
    [NodeSetting("record-lock-duration", Min = 1_000, Max = 3_600_000, Kafka = "group.share.record.lock.duration.ms")]
    public int RecordLockDurationMs { get; init; } = 30_000;

    /// <summary>Minimum record lock duration that a group can set.</summary>
    [NodeSetting("min-record-lock-duration", Min = 1_000, Max = 30_000, Kafka = "group.share.min.record.lock.duration.ms")]
    public int MinRecordLockDurationMs { get; init; } = 15_000;

    /// <summary>Maximum record lock duration that a group can set.</summary>
    [NodeSetting("max-record-lock-duration", Min = 30_000, Max = 3_600_000, Kafka = "group.share.max.record.lock.duration.ms")]
    public int MaxRecordLockDurationMs { get; init; } = 60_000;

    /// <summary>Maximum delivery attempts for a record.</summary>
    [NodeSetting("delivery-count-limit", Min = 2, Max = 10, Kafka = "group.share.delivery.count.limit")]
    public int DeliveryCountLimit { get; init; } = 5;

    /// <summary>Minimum delivery count limit that a group can set.</summary>
    [NodeSetting("min-delivery-count-limit", Min = 2, Max = 5, Kafka = "group.share.min.delivery.count.limit")]
    public int MinDeliveryCountLimit { get; init; } = 2;

    /// <summary>Maximum delivery count limit that a group can set.</summary>
    [NodeSetting("max-delivery-count-limit", Min = 5, Max = 25, Kafka = "group.share.max.delivery.count.limit")]
    public int MaxDeliveryCountLimit { get; init; } = 10;

    /// <summary>
    /// Maximum in-flight records per partition and group, counted from the first unfinished record to the last delivered record.
    /// </summary>
    [NodeSetting("partition-max-record-locks", Min = 100, Max = 10_000, Kafka = "group.share.partition.max.record.locks")]
    public int PartitionMaxRecordLocks { get; init; } = 2_000;

    /// <summary>Minimum record lock limit that a group can set.</summary>
    [NodeSetting("min-partition-max-record-locks", Min = 100, Max = 2_000, Kafka = "group.share.min.partition.max.record.locks")]
    public int MinPartitionMaxRecordLocks { get; init; } = 100;

    /// <summary>Maximum record lock limit that a group can set.</summary>
    [NodeSetting("max-partition-max-record-locks", Min = 2_000, Max = 10_000, Kafka = "group.share.max.partition.max.record.locks")]
    public int MaxPartitionMaxRecordLocks { get; init; } = 4_000;

    /// <summary>The required prefix of dead-letter topic names; empty allows any name.</summary>
    [NodeSection("dead-letters", Description = "Dead-letter topics receive records that are rejected or exceed the delivery limit. Each "
        + "group selects its topic with errors.deadletterqueue.topic.name.")]
    [NodeSetting("dead-letters.topic-prefix", Kafka = "errors.deadletterqueue.topic.name.prefix")]
    public string DeadLetterTopicPrefix { get; init; } = "dlq.";

    /// <summary>Whether a missing dead-letter topic is created on first use.</summary>
    [NodeSetting("dead-letters.auto-create-topics", Kafka = "errors.deadletterqueue.auto.create.topics.enable")]
    public bool CreatesDeadLetterTopics { get; init; }

    /// <summary>The retry interval after a failure to initialize a share partition's state.</summary>
    [NodeSetting("initialize-retry-interval", Min = 1, Kafka = "group.share.initialize.retry.interval.ms")]
    public int InitializeRetryIntervalMs { get; init; } = 30_000;

    /// <summary>The number of updates between snapshots of a share partition's state.</summary>
    [NodeSetting("state-updates-per-snapshot", Max = 500, Kafka = "share.coordinator.snapshot.update.records.per.snapshot")]
    public int StateUpdatesPerSnapshot { get; init; } = 500;

    /// <summary>How often a snapshot is written for a share partition whose state is not changing.</summary>
    [NodeSetting("state-cold-interval", Min = 1, Kafka = "share.coordinator.cold.partition.snapshot.interval.ms")]
    public int StateColdIntervalMs { get; init; } = 300_000;

    /// <summary>How often obsolete records are deleted from __share_group_state.</summary>
    [NodeSetting("state-prune-interval", Min = 1, Kafka = "share.coordinator.state.topic.prune.interval.ms")]
    public int StatePruneIntervalMs { get; init; } = 300_000;

    /// <summary>The timeout for storing a state change.</summary>
    [NodeSetting("state-write-timeout", Min = 1, Kafka = "share.coordinator.write.timeout.ms")]
    public int StateWriteTimeoutMs { get; init; } = 5_000;

    /// <summary>The read size that concurrent loads of __share_group_state share. A larger batch is still read in full.</summary>
    [NodeSetting("state-load-buffer-bytes", Min = 1, Kafka = "share.coordinator.load.buffer.size")]
    public int StateLoadBufferBytes { get; init; } = 5 * 1024 * 1024;

    /// <summary>
    /// The number of partitions of __share_group_state. It is fixed at creation because it determines where each share partition's state is
    /// stored.
    /// </summary>
    [NodeSetting("state-topic.num-partitions", Min = 1, Kafka = "share.coordinator.state.topic.num.partitions")]
    public int StateTopicPartitions { get; init; } = 50;

    /// <summary>The replication factor of __share_group_state; at most the number of brokers.</summary>
    [NodeSetting("state-topic.replication-factor", Min = 1, Kafka = "share.coordinator.state.topic.replication.factor",
        Note = "default 3; 1 in its sample configuration")]
    public short StateTopicReplicationFactor { get; init; } = 1;

    /// <summary>Minimum in-sync replicas of __share_group_state required to store an acknowledgement.</summary>
    [NodeSetting("state-topic.min-insync-replicas", Min = 1, Max = short.MaxValue, Kafka = "share.coordinator.state.topic.min.isr",
        Note = "default 2; 1 in its sample configuration")]
    public int StateTopicMinInSyncReplicas { get; init; } = 1;

    /// <summary>The segment size of __share_group_state.</summary>
    [NodeSetting("state-topic.segment-bytes", Min = 14, Kafka = "share.coordinator.state.topic.segment.bytes")]
    public int StateTopicSegmentBytes { get; init; } = 100 * 1024 * 1024;
}
