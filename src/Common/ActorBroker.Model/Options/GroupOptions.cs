namespace ActorBroker.Model.Options;

/// <summary>Consumer groups and their offsets.</summary>
public sealed record GroupOptions
{
    /// <summary>Minimum session timeout that a member can request.</summary>
    [NodeSetting("min-session-timeout", Min = 1, Kafka = "group.min.session.timeout.ms")]
    public int MinSessionTimeoutMs { get; init; } = 6_000;

    /// <summary>Maximum session timeout that a member can request.</summary>
    [NodeSetting("max-session-timeout", Min = 1, Kafka = "group.max.session.timeout.ms")]
    public int MaxSessionTimeoutMs { get; init; } = 1_800_000;

    /// <summary>How long an empty group waits for more members before its first rebalance. Each new member extends the delay.</summary>
    [NodeSetting("initial-rebalance-delay", Kafka = "group.initial.rebalance.delay.ms")]
    public int InitialRebalanceDelayMs { get; init; } = 3_000;

    /// <summary>How long a new member can wait for its first assignment before it is removed.</summary>
    [NodeSetting("new-member-join-timeout", Min = 1, Note = "hard-coded to the same value in Kafka")]
    public int NewMemberJoinTimeoutMs { get; init; } = 300_000;

    /// <summary>Maximum members in a group.</summary>
    [NodeSetting("max-size", Min = 1, Kafka = "group.max.size")]
    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary>Maximum size of the metadata stored with a committed offset.</summary>
    [NodeSetting("offset-metadata-max-bytes", Kafka = "offset.metadata.max.bytes")]
    public int OffsetMetadataMaxBytes { get; init; } = 4_096;

    /// <summary>How long committed offsets are retained after their group becomes empty.</summary>
    [NodeSetting("offsets-retention", Min = 1, Kafka = "offsets.retention.minutes")]
    public long OffsetsRetentionMs { get; init; } = 7L * 24 * 60 * 60 * 1000;

    /// <summary>How often the coordinator checks for expired offsets.</summary>
    [NodeSetting("offsets-retention-check-interval", Min = 1, Kafka = "offsets.retention.check.interval.ms")]
    public long OffsetsRetentionCheckIntervalMs { get; init; } = 600_000;

    /// <summary>The timeout for storing an offset commit.</summary>
    [NodeSetting("offsets-commit-timeout", Min = 1, Kafka = "offsets.commit.timeout.ms")]
    public int OffsetsCommitTimeoutMs { get; init; } = 5_000;

    /// <summary>The read size that concurrent loads of __consumer_offsets share. A larger batch is still read in full.</summary>
    [NodeSetting("offsets-load-buffer-bytes", Min = 1, Kafka = "offsets.load.buffer.size")]
    public int OffsetsLoadBufferBytes { get; init; } = 5 * 1024 * 1024;

    /// <summary>
    /// Maximum backoff between attempts to load a partition of __consumer_offsets. The backoff starts at 10 ms and doubles.
    /// </summary>
    [NodeSetting("offsets-load-retry-max-pause", Min = 10)]
    public int OffsetsLoadRetryMaxPauseMs { get; init; } = 1_000;

    /// <summary>
    /// The number of partitions of __consumer_offsets. It is fixed at creation because it determines each group's partition.
    /// </summary>
    [NodeSetting("offsets-topic.num-partitions", Min = 1, Kafka = "offsets.topic.num.partitions")]
    public int OffsetsTopicPartitions { get; init; } = 50;

    /// <summary>The replication factor of __consumer_offsets; at most the number of brokers.</summary>
    [NodeSetting("offsets-topic.replication-factor", Min = 1, Kafka = "offsets.topic.replication.factor",
        Note = "default 3; 1 in its sample configuration")]
    public short OffsetsTopicReplicationFactor { get; init; } = 1;

    /// <summary>The segment size of __consumer_offsets. Small segments are compacted sooner.</summary>
    [NodeSetting("offsets-topic.segment-bytes", Min = 14, Kafka = "offsets.topic.segment.bytes")]
    public int OffsetsTopicSegmentBytes { get; init; } = 100 * 1024 * 1024;

    /// <summary>
    /// The group protocols enabled on this node: classic (required), consumer and streams. Does not affect share groups. Deprecated: use
    /// the cluster-wide features group.version, streams.version and share.version.
    /// </summary>
    [NodeSetting("rebalance-protocols", Kafka = "group.coordinator.rebalance.protocols")]
    public IReadOnlyList<string> RebalanceProtocols { get; init; } = ["classic", "consumer", "streams"];

    [NodeSection("consumer", KafkaPrefix = "group.consumer")]
    public ConsumerGroupOptions Consumer { get; init; } = new();

    [NodeSection("streams", KafkaPrefix = "group.streams")]
    public StreamsGroupOptions Streams { get; init; } = new();
}

/// <summary>Which groups with members may change between the classic protocol and that of KIP-848.</summary>
[Flags]
public enum MigrationPolicy
{
    Disabled = 0,
    Upgrade = 1,
    Downgrade = 2,
    Bidirectional = Upgrade | Downgrade,
}

/// <summary>
/// Consumer groups with server-side assignment (group.protocol=consumer). A group can override timeouts and intervals within these limits:
/// actorbroker configs --entity-type groups.
/// </summary>
public sealed record ConsumerGroupOptions : HeartbeatGroupOptions
{
    /// <summary>Maximum members in a group.</summary>
    [NodeSetting("max-size", Min = 1, Kafka = "group.consumer.max.size")]
    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary>
    /// The assignors that members can select; the first is the default. uniform spreads partitions evenly and minimizes movement. range
    /// assigns contiguous partitions of each topic, and the same range for topics with equal partition counts.
    /// </summary>
    [NodeSetting("assignors", Kafka = "group.consumer.assignors")]
    public IReadOnlyList<string> Assignors { get; init; } = ["uniform", "range"];

    /// <summary>
    /// Whether non-empty groups can migrate between the classic and consumer protocols: disabled, upgrade, downgrade or bidirectional.
    /// </summary>
    [NodeSetting("migration-policy", Kafka = "group.consumer.migration.policy", IsCustom = true)]
    public MigrationPolicy MigrationPolicy { get; init; } = MigrationPolicy.Bidirectional;

    /// <summary>
    /// How often regular expression subscriptions are re-evaluated. New topics are detected within ten seconds regardless.
    /// </summary>
    [NodeSetting("regex-refresh-interval", Min = 10_000, Kafka = "group.consumer.regex.refresh.interval.ms")]
    public int RegexRefreshIntervalMs { get; init; } = 600_000;
}
