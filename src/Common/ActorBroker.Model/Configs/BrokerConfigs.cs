using System.Globalization;
using ActorBroker.Model.Options;

namespace ActorBroker.Model.Configs;

/// <summary>The broker's settings that have a Kafka name, as DescribeConfigs reports them.</summary>
public static partial class BrokerConfigs
{
    private const string LeaderThrottledRate = "leader.replication.throttled.rate";
    private const string FollowerThrottledRate = "follower.replication.throttled.rate";
    private const string ConnectionRate = "max.connection.creation.rate";
    private const string DeadLetterTopicPrefix = "errors.deadletterqueue.topic.name.prefix";
    private const string DeadLetterTopicCreation = "errors.deadletterqueue.auto.create.topics.enable";

    public const string CordonedDirs = "cordoned.log.dirs";

    private const string ConnectionsPerIp = "max.connections.per.ip";
    private const string ConnectionsPerIpOverrides = "max.connections.per.ip.overrides";

    public const string ConsumerAssignmentInterval = "group.consumer.assignment.interval.ms";
    public const string StreamsAssignmentInterval = "group.streams.assignment.interval.ms";
    public const string ShareAssignmentInterval = "group.share.assignment.interval.ms";

    private const string NoCleanerRate = "1.7976931348623157E308";

    private static readonly BrokerOptions Defaults = new();

    private static readonly IReadOnlyList<Entry> Entries =
    [
        new("node.id", ConfigType.Int, "The id of this node.", options => Text(options.Node.Id.Value)) { HasDefault = false },
        new("broker.id", ConfigType.Int, "Older name of node.id.", options => Text(options.Node.Id.Value)) { HasDefault = false },
        new("broker.rack", ConfigType.String, "The rack or availability zone of this node.", options => options.Node.Rack),
        new("listeners", ConfigType.List, "The addresses that the broker listens on.", options =>
            Join(options.Listeners.Select(ListensAt))),
        new("advertised.listeners", ConfigType.List, "The listener addresses advertised to clients.", options =>
            Join(options.Listeners.Select(ReachedAt))) { HasDefault = false },
        new("listener.security.protocol.map", ConfigType.String, "Security protocol of each listener.", options => Join(options.Listeners.Select(listener => $"{listener.Name}:{listener.Protocol.KafkaName()}"))),
        new("log.dirs", ConfigType.List, "Directories for the logs.", options => Join(options.Storage.DataDirs)) { HasDefault = false },
        new(CordonedDirs, ConfigType.List, "The log directories that receive no new replicas; * for all.", options =>
            Join(options.Storage.CordonedDirs)),
        new("socket.listen.backlog.size", ConfigType.Int, "The maximum number of connections waiting to be accepted.", options =>
            Text(options.Network.ListenBacklog)),
        new("socket.send.buffer.bytes", ConfigType.Int, "The socket send buffer size in bytes; -1 uses the OS default.", options =>
            Text(options.Network.SocketSendBufferBytes)),
        new("socket.receive.buffer.bytes", ConfigType.Int, "The socket receive buffer size in bytes; -1 uses the OS default.", options =>
            Text(options.Network.SocketReceiveBufferBytes)),
        new("socket.request.max.bytes", ConfigType.Int, "The maximum request size in bytes.", options =>
            Text(options.Limits.RequestMaxBytes)),
        new("queued.max.request.bytes", ConfigType.Long,
            "The number of queued request bytes above which the broker stops reading requests.",
            options => Text(options.Limits.QueuedRequestMaxBytes)),
        new("connections.max.idle.ms", ConfigType.Long, "Milliseconds after which an idle connection is closed.", options => Text(options.Limits.ConnectionsMaxIdleMs)),
        new("max.connections", ConfigType.Int, "The maximum number of connections to this node.", options =>
            Text(options.Limits.MaxConnections)),
        new(ConnectionsPerIp, ConfigType.Int, "The maximum number of connections from one IP address.", options =>
            Text(options.Limits.MaxConnectionsPerIp)),
        new(ConnectionsPerIpOverrides, ConfigType.String, "Per-address overrides of max.connections.per.ip.", options =>
            Join(options.Limits.MaxConnectionsPerIpOverrides.Select(limit => $"{limit.Key}:{limit.Value}"))),
        new(ConnectionRate, ConfigType.Int, "The maximum number of new connections per second to this node.", options =>
            Text(options.Limits.MaxConnectionCreationRate)),
        new("quota.window.num", ConfigType.Int, "The number of sample windows for client quotas.", options =>
            Text(options.Quotas.WindowNum)),
        new("quota.window.size.seconds", ConfigType.Int, "The length of a client quota window, in seconds.", options =>
            Text(options.Quotas.WindowSizeMs / 1_000)),
        new("controller.quota.window.num", ConfigType.Int, "The number of sample windows for controller mutation quotas.", options =>
            Text(options.Quotas.ControllerWindowNum)),
        new("controller.quota.window.size.seconds", ConfigType.Int, "The length of a controller mutation quota window, in seconds.",
            options => Text(options.Quotas.ControllerWindowSizeMs / 1_000)),
        new("fetch.max.bytes", ConfigType.Int, "The maximum size of a fetch response, in bytes.", options =>
            Text(options.Limits.FetchMaxBytes)),
        new("max.incremental.fetch.session.cache.slots", ConfigType.Int, "The maximum number of cached fetch sessions.", options =>
            Text(options.Limits.FetchSessionSlots)),
        new("max.request.partition.size.limit", ConfigType.Int, "The maximum number of partitions in a DescribeTopicPartitions response.",
            options => Text(options.Limits.DescribePartitionsMax)),
        new("authorizer.class.name", ConfigType.String, "The authorizer; empty disables authorization.", options =>
            options.Authorizer.Enabled ? "org.apache.kafka.metadata.authorizer.StandardAuthorizer" : ""),
        new("auto.create.topics.enable", ConfigType.Boolean, "Whether a metadata request for an unknown topic creates the topic.",
            options => Text(options.Topics.AutoCreate)),
        new("delete.topic.enable", ConfigType.Boolean, "Whether topics can be deleted.", options => Text(options.Topics.DeleteEnabled)),
        new("num.partitions", ConfigType.Int, "The default partition count of new topics.", options => Text(options.Topics.NumPartitions)),
        new("default.replication.factor", ConfigType.Int, "The default replication factor of new topics.", options =>
            Text(options.Topics.DefaultReplicationFactor)),
        new("group.min.session.timeout.ms", ConfigType.Int, "The minimum session timeout of a classic group member, in milliseconds.",
            options => Text(options.Groups.MinSessionTimeoutMs)),
        new("group.max.session.timeout.ms", ConfigType.Int, "The maximum session timeout of a classic group member, in milliseconds.",
            options => Text(options.Groups.MaxSessionTimeoutMs)),
        new("group.initial.rebalance.delay.ms", ConfigType.Int, "Milliseconds that an empty group waits for more members.", options => Text(options.Groups.InitialRebalanceDelayMs)),
        new("group.max.size", ConfigType.Int, "The maximum number of members in a group.", options => Text(options.Groups.MaxSize)),
        new("group.consumer.session.timeout.ms", ConfigType.Int, "The session timeout of a consumer group member, in milliseconds.",
            options => Text(options.Groups.Consumer.SessionTimeoutMs)),
        new("group.consumer.min.session.timeout.ms", ConfigType.Int, "The minimum session timeout of a consumer group, in milliseconds.",
            options => Text(options.Groups.Consumer.MinSessionTimeoutMs)),
        new("group.consumer.max.session.timeout.ms", ConfigType.Int, "The maximum session timeout of a consumer group, in milliseconds.",
            options => Text(options.Groups.Consumer.MaxSessionTimeoutMs)),
        new("group.consumer.heartbeat.interval.ms", ConfigType.Int,
            "The interval in milliseconds between heartbeats of a consumer group's member.",
            options => Text(options.Groups.Consumer.HeartbeatIntervalMs)),
        new("group.consumer.min.heartbeat.interval.ms", ConfigType.Int,
            "The minimum heartbeat interval of a consumer group, in milliseconds.",
            options => Text(options.Groups.Consumer.MinHeartbeatIntervalMs)),
        new("group.consumer.max.heartbeat.interval.ms", ConfigType.Int,
            "The maximum heartbeat interval of a consumer group, in milliseconds.",
            options => Text(options.Groups.Consumer.MaxHeartbeatIntervalMs)),
        new(ConsumerAssignmentInterval, ConfigType.Int, "The minimum interval in milliseconds between assignments of a consumer group.",
            options => Text(options.Groups.Consumer.AssignmentIntervalMs)),
        new("group.consumer.min.assignment.interval.ms", ConfigType.Int,
            "The minimum assignment interval of a consumer group, in milliseconds.",
            options => Text(options.Groups.Consumer.MinAssignmentIntervalMs)),
        new("group.consumer.max.assignment.interval.ms", ConfigType.Int,
            "The maximum assignment interval of a consumer group, in milliseconds.",
            options => Text(options.Groups.Consumer.MaxAssignmentIntervalMs)),
        new("group.consumer.max.size", ConfigType.Int, "The maximum number of members in a consumer group.", options =>
            Text(options.Groups.Consumer.MaxSize)),
        new("group.consumer.assignors", ConfigType.List, "The server-side assignors available to consumer groups.", options =>
            Join(options.Groups.Consumer.Assignors)),
        new("group.consumer.migration.policy", ConfigType.String,
            "The directions in which a live group may migrate between the classic and consumer protocols.",
            options => options.Groups.Consumer.MigrationPolicy.ToString().ToLowerInvariant()),
        new("group.consumer.regex.refresh.interval.ms", ConfigType.Int,
            "The interval in milliseconds between refreshes of regular expression subscriptions.",
            options => Text(options.Groups.Consumer.RegexRefreshIntervalMs)),
        new("group.streams.session.timeout.ms", ConfigType.Int, "The session timeout of a streams group member, in milliseconds.",
            options => Text(options.Groups.Streams.SessionTimeoutMs)),
        new("group.streams.min.session.timeout.ms", ConfigType.Int, "The minimum session timeout of a streams group, in milliseconds.",
            options => Text(options.Groups.Streams.MinSessionTimeoutMs)),
        new("group.streams.max.session.timeout.ms", ConfigType.Int, "The maximum session timeout of a streams group, in milliseconds.",
            options => Text(options.Groups.Streams.MaxSessionTimeoutMs)),
        new("group.streams.heartbeat.interval.ms", ConfigType.Int,
            "The interval in milliseconds between heartbeats of a streams group's member.",
            options => Text(options.Groups.Streams.HeartbeatIntervalMs)),
        new("group.streams.min.heartbeat.interval.ms", ConfigType.Int,
            "The minimum heartbeat interval of a streams group, in milliseconds.",
            options => Text(options.Groups.Streams.MinHeartbeatIntervalMs)),
        new("group.streams.max.heartbeat.interval.ms", ConfigType.Int,
            "The maximum heartbeat interval of a streams group, in milliseconds.",
            options => Text(options.Groups.Streams.MaxHeartbeatIntervalMs)),
        new(StreamsAssignmentInterval, ConfigType.Int, "The minimum interval in milliseconds between assignments of a streams group.",
            options => Text(options.Groups.Streams.AssignmentIntervalMs)),
        new("group.streams.min.assignment.interval.ms", ConfigType.Int,
            "The minimum assignment interval of a streams group, in milliseconds.",
            options => Text(options.Groups.Streams.MinAssignmentIntervalMs)),
        new("group.streams.max.assignment.interval.ms", ConfigType.Int,
            "The maximum assignment interval of a streams group, in milliseconds.",
            options => Text(options.Groups.Streams.MaxAssignmentIntervalMs)),
        new("group.streams.initial.rebalance.delay.ms", ConfigType.Int, "Milliseconds that an empty streams group waits for more members.", options => Text(options.Groups.Streams.InitialRebalanceDelayMs)),
        new("group.streams.num.standby.replicas", ConfigType.Int, "The number of standby replicas for each stateful task.", options =>
            Text(options.Groups.Streams.StandbyReplicas)),
        new("group.streams.max.standby.replicas", ConfigType.Int, "The maximum number of standby replicas that a streams group may set.",
            options => Text(options.Groups.Streams.MaxStandbyReplicas)),
        new("group.streams.max.size", ConfigType.Int, "The maximum number of members in a streams group.", options =>
            Text(options.Groups.Streams.MaxSize)),
        new("group.streams.num.warmup.replicas", ConfigType.Int,
            "The maximum number of warm-up tasks in a group. With 0, tasks move immediately.",
            options => Text(options.Groups.Streams.WarmupReplicas)),
        new("group.streams.max.warmup.replicas", ConfigType.Int,
            "The maximum number of warm-up tasks that a group may set.",
            options => Text(options.Groups.Streams.MaxWarmupReplicas)),
        new("group.streams.acceptable.recovery.lag", ConfigType.Long,
            "The lag in records at which a warm-up task has caught up.",
            options => Text(options.Groups.Streams.AcceptableRecoveryLag)),
        new("group.streams.task.offset.interval.ms", ConfigType.Int,
            "The interval at which members report their task offsets.",
            options => Text(options.Groups.Streams.TaskOffsetIntervalMs)),
        new("group.streams.min.task.offset.interval.ms", ConfigType.Int,
            "The minimum task offset interval that a group may set.",
            options => Text(options.Groups.Streams.MinTaskOffsetIntervalMs)),
        new("group.streams.rack.aware.assignment.tags", ConfigType.List,
            "The client tags over which standby tasks are spread. If empty, the members' rack ids are used.",
            options => Join(options.Groups.Streams.RackTags)),
        new("group.streams.assignors", ConfigType.List,
            "The task assignors available to streams groups. The only one is sticky.",
            options => Join(options.Groups.Streams.Assignors)),
        new("group.streams.topology.description.plugin.class", ConfigType.String,
            "The store for topology descriptions. Null and Kafka's built-in class both select __consumer_offsets.",
            options => options.Groups.Streams.TopologyDescriptionPlugin),
        new("group.coordinator.rebalance.protocols", ConfigType.List,
            "The enabled rebalance protocols. Deprecated: use feature levels instead.", options => Join(options.Groups.RebalanceProtocols)),
        new("offset.metadata.max.bytes", ConfigType.Int, "The maximum size of the metadata stored with a committed offset.", options =>
            Text(options.Groups.OffsetMetadataMaxBytes)),
        new("offsets.retention.minutes", ConfigType.Int, "The time in minutes for which offsets are retained after a group becomes empty.",
            options => Text(options.Groups.OffsetsRetentionMs / 60_000)),
        new("offsets.retention.check.interval.ms", ConfigType.Long, "The interval in milliseconds between checks for expired offsets.",
            options => Text(options.Groups.OffsetsRetentionCheckIntervalMs)),
        new("offsets.commit.timeout.ms", ConfigType.Int, "The offset commit timeout in milliseconds.", options =>
            Text(options.Groups.OffsetsCommitTimeoutMs)),
        new("offsets.load.buffer.size", ConfigType.Int, "The read buffer size for loading offsets, in bytes.", options =>
            Text(options.Groups.OffsetsLoadBufferBytes)),
        new("offsets.topic.num.partitions", ConfigType.Int, "The partition count of __consumer_offsets.", options =>
            Text(options.Groups.OffsetsTopicPartitions)),
        new("offsets.topic.replication.factor", ConfigType.Short, "The replication factor of __consumer_offsets.", options =>
            Text(options.Groups.OffsetsTopicReplicationFactor)),
        new("offsets.topic.segment.bytes", ConfigType.Int, "The segment size in bytes of __consumer_offsets.", options =>
            Text(options.Groups.OffsetsTopicSegmentBytes)),
        new("producer.id.expiration.ms", ConfigType.Int, "The time in milliseconds after which an idle producer id expires.", options =>
            Text(options.Producers.IdExpirationMs)),
        new("producer.id.expiration.check.interval.ms", ConfigType.Int,
            "The interval in milliseconds between checks for expired producer ids.",
            options => Text(options.Producers.IdExpirationCheckIntervalMs)),
        new("transaction.partition.verification.enable", ConfigType.Boolean,
            "Whether a leader verifies that a partition was added to the transaction before it accepts transactional writes.",
            options => Text(options.Producers.VerifyTransactions)),
        new("add.partitions.to.txn.retry.backoff.ms", ConfigType.Int,
            "The backoff in milliseconds before a leader retries a request to the transaction coordinator.",
            options => Text(options.Producers.AddPartitionsRetryPauseMs)),
        new("add.partitions.to.txn.retry.backoff.max.ms", ConfigType.Int,
            "The time in milliseconds for which a leader retries a request to the transaction coordinator.",
            options => Text(options.Producers.AddPartitionsRetryMaxMs)),
        new("transaction.max.timeout.ms", ConfigType.Int, "The maximum transaction timeout that a producer may request, in milliseconds.",
            options => Text(options.Transactions.MaxTimeoutMs)),
        new("transactional.id.expiration.ms", ConfigType.Int, "The time in milliseconds after which an unused transactional id expires.",
            options => Text(options.Transactions.IdExpirationMs)),
        new("transaction.remove.expired.transaction.cleanup.interval.ms", ConfigType.Int,
            "The interval in milliseconds between checks for expired transactional ids.",
            options => Text(options.Transactions.IdExpirationCheckIntervalMs)),
        new("transaction.state.log.load.buffer.size", ConfigType.Int, "The read buffer size for loading transactions, in bytes.",
            options => Text(options.Transactions.StateLoadBufferBytes)),
        new("transaction.state.log.num.partitions", ConfigType.Int, "The partition count of __transaction_state.", options =>
            Text(options.Transactions.StateTopicPartitions)),
        new("transaction.state.log.replication.factor", ConfigType.Short, "The replication factor of __transaction_state.", options =>
            Text(options.Transactions.StateTopicReplicationFactor)),
        new("transaction.state.log.min.isr", ConfigType.Int, "Replicas of __transaction_state that must be in sync for a write.", options => Text(options.Transactions.StateTopicMinInSyncReplicas)),
        new("transaction.state.log.segment.bytes", ConfigType.Int, "The segment size in bytes of __transaction_state.", options =>
            Text(options.Transactions.StateTopicSegmentBytes)),
        new("group.share.session.timeout.ms", ConfigType.Int, "The session timeout of a share group member, in milliseconds.", options =>
            Text(options.ShareGroups.SessionTimeoutMs)),
        new("group.share.min.session.timeout.ms", ConfigType.Int,
            "The minimum session timeout that a share group may set, in milliseconds.",
            options => Text(options.ShareGroups.MinSessionTimeoutMs)),
        new("group.share.max.session.timeout.ms", ConfigType.Int,
            "The maximum session timeout that a share group may set, in milliseconds.",
            options => Text(options.ShareGroups.MaxSessionTimeoutMs)),
        new("group.share.heartbeat.interval.ms", ConfigType.Int, "The interval in milliseconds between heartbeats of a member.", options =>
            Text(options.ShareGroups.HeartbeatIntervalMs)),
        new("group.share.min.heartbeat.interval.ms", ConfigType.Int,
            "The minimum heartbeat interval that a share group may set, in milliseconds.",
            options => Text(options.ShareGroups.MinHeartbeatIntervalMs)),
        new("group.share.max.heartbeat.interval.ms", ConfigType.Int,
            "The maximum heartbeat interval that a share group may set, in milliseconds.",
            options => Text(options.ShareGroups.MaxHeartbeatIntervalMs)),
        new(ShareAssignmentInterval, ConfigType.Int, "The interval in milliseconds between assignments of a share group.", options =>
            Text(options.ShareGroups.AssignmentIntervalMs)),
        new("group.share.min.assignment.interval.ms", ConfigType.Int,
            "The minimum assignment interval that a share group may set, in milliseconds.",
            options => Text(options.ShareGroups.MinAssignmentIntervalMs)),
        new("group.share.max.assignment.interval.ms", ConfigType.Int,
            "The maximum assignment interval that a share group may set, in milliseconds.",
            options => Text(options.ShareGroups.MaxAssignmentIntervalMs)),
        new("group.share.max.size", ConfigType.Int, "The maximum number of members in a share group.", options =>
            Text(options.ShareGroups.MaxSize)),
        new("group.share.max.share.sessions", ConfigType.Int, "The maximum number of share sessions on this broker.", options =>
            Text(options.ShareGroups.MaxSessions)),
        new("group.share.record.lock.duration.ms", ConfigType.Int, "The duration of a record's acquisition lock, in milliseconds.",
            options => Text(options.ShareGroups.RecordLockDurationMs)),
        new("group.share.min.record.lock.duration.ms", ConfigType.Int,
            "The minimum record lock duration that a share group may set, in milliseconds.",
            options => Text(options.ShareGroups.MinRecordLockDurationMs)),
        new("group.share.max.record.lock.duration.ms", ConfigType.Int,
            "The maximum record lock duration that a share group may set, in milliseconds.",
            options => Text(options.ShareGroups.MaxRecordLockDurationMs)),
        new("group.share.delivery.count.limit", ConfigType.Int, "The maximum number of delivery attempts for a record.", options =>
            Text(options.ShareGroups.DeliveryCountLimit)),
        new("group.share.min.delivery.count.limit", ConfigType.Int, "The minimum delivery count limit that a share group may set.",
            options => Text(options.ShareGroups.MinDeliveryCountLimit)),
        new("group.share.max.delivery.count.limit", ConfigType.Int, "The maximum delivery count limit that a share group may set.",
            options => Text(options.ShareGroups.MaxDeliveryCountLimit)),
        new("group.share.partition.max.record.locks", ConfigType.Int,
            "The maximum number of record locks that a share group may hold per partition.",
            options => Text(options.ShareGroups.PartitionMaxRecordLocks)),
        new("group.share.min.partition.max.record.locks", ConfigType.Int, "The minimum record lock limit that a share group may set.",
            options => Text(options.ShareGroups.MinPartitionMaxRecordLocks)),
        new("group.share.max.partition.max.record.locks", ConfigType.Int, "The maximum record lock limit that a share group may set.",
            options => Text(options.ShareGroups.MaxPartitionMaxRecordLocks)),
        new(DeadLetterTopicPrefix, ConfigType.String, "The required name prefix of dead-letter topics.", options =>
            options.ShareGroups.DeadLetterTopicPrefix),
        new(DeadLetterTopicCreation, ConfigType.Boolean, "Whether a missing dead-letter topic is created on first use.", options =>
            Text(options.ShareGroups.CreatesDeadLetterTopics)),
        new("group.share.initialize.retry.interval.ms", ConfigType.Int,
            "The time in milliseconds before the initialization of a share partition is retried.",
            options => Text(options.ShareGroups.InitializeRetryIntervalMs)),
        new("share.coordinator.snapshot.update.records.per.snapshot", ConfigType.Int,
            "The number of share partition updates between snapshots.", options => Text(options.ShareGroups.StateUpdatesPerSnapshot)),
        new("share.coordinator.cold.partition.snapshot.interval.ms", ConfigType.Int,
            "The time in milliseconds after which an idle share partition is snapshotted.",
            options => Text(options.ShareGroups.StateColdIntervalMs)),
        new("share.coordinator.state.topic.prune.interval.ms", ConfigType.Int,
            "The interval in milliseconds between deletions of obsolete records from __share_group_state.",
            options => Text(options.ShareGroups.StatePruneIntervalMs)),
        new("share.coordinator.write.timeout.ms", ConfigType.Int, "The timeout for writing share partition state, in milliseconds.",
            options => Text(options.ShareGroups.StateWriteTimeoutMs)),
        new("share.coordinator.load.buffer.size", ConfigType.Int, "The read buffer size for loading share partition state, in bytes.",
            options => Text(options.ShareGroups.StateLoadBufferBytes)),
        new("share.coordinator.state.topic.num.partitions", ConfigType.Int, "The partition count of __share_group_state.", options =>
            Text(options.ShareGroups.StateTopicPartitions)),
        new("share.coordinator.state.topic.replication.factor", ConfigType.Short, "The replication factor of __share_group_state.",
            options => Text(options.ShareGroups.StateTopicReplicationFactor)),
        new("share.coordinator.state.topic.min.isr", ConfigType.Short, "Replicas of __share_group_state that must be in sync for a write.", options => Text(options.ShareGroups.StateTopicMinInSyncReplicas)),
        new("share.coordinator.state.topic.segment.bytes", ConfigType.Int, "The segment size in bytes of __share_group_state.", options =>
            Text(options.ShareGroups.StateTopicSegmentBytes)),
        new("num.recovery.threads.per.data.dir", ConfigType.Int, "The number of partitions recovered concurrently per log directory.",
            options => Text(options.Storage.RecoveryThreadsPerDataDir)),
        new("log.retention.check.interval.ms", ConfigType.Long, "The interval in milliseconds between log retention checks.", options =>
            Text(options.Storage.RetentionCheckIntervalMs)),
        new("log.flush.offset.checkpoint.interval.ms", ConfigType.Int, "The interval in milliseconds between recovery point checkpoints.",
            options => Text(options.Storage.RecoveryPointCheckpointIntervalMs)),
        new("log.flush.start.offset.checkpoint.interval.ms", ConfigType.Int,
            "The interval in milliseconds between log start offset checkpoints.",
            options => Text(options.Storage.StartOffsetCheckpointIntervalMs)),
        new("replica.high.watermark.checkpoint.interval.ms", ConfigType.Long,
            "The interval in milliseconds between high watermark checkpoints.",
            options => Text(options.Storage.HighWatermarkCheckpointIntervalMs)),
        new("log.cleaner.enable", ConfigType.Boolean, "Whether log compaction is enabled.", options =>
            Text(options.Storage.Cleaner.Enabled)),
        new("log.cleaner.dedupe.buffer.size", ConfigType.Long, "The maximum memory used to deduplicate the keys of one log, in bytes.",
            options => Text(options.Storage.Cleaner.OffsetMapBytes)),
        new("log.cleaner.backoff.ms", ConfigType.Long, "Milliseconds to wait when no log needs compaction.", options => Text(options.Storage.Cleaner.BackoffMs)),
        new("log.cleaner.io.max.bytes.per.second", ConfigType.Double, "The I/O limit of log compaction, in bytes per second.", options =>
            CleanerRate(options.Storage.Cleaner.MaxBytesPerSecond)),
        new("num.replica.alter.log.dirs.threads", ConfigType.Int,
            "The number of replicas moved concurrently between log directories; 0 uses the number of directories.",
            options => Text(options.Storage.Mover.Threads)),
        new("replica.alter.log.dirs.io.max.bytes.per.second", ConfigType.Long,
            "The maximum bytes per second copied between data directories; 0 for no limit.",
            options => Text(options.Storage.Mover.MaxBytesPerSecond)) { HasDefault = false, Unset = "0" },
        new("replica.selector.class", ConfigType.String, "The selector that chooses the read replica for consumers that set client.rack.",
            options =>
                options.Cluster.Replication.ReplicaSelector == ReplicaSelector.RackAware
                    ? "org.apache.kafka.common.replica.RackAwareReplicaSelector"
                    : null),
        new(LeaderThrottledRate, ConfigType.Long, "The maximum bytes per second that this broker sends to throttled followers.", options =>
            Text(options.Cluster.Replication.LeaderThrottledBytesPerSecond)) { HasDefault = false, Unset = Text(long.MaxValue) },
        new(FollowerThrottledRate, ConfigType.Long, "The maximum bytes per second that throttled replicas of this broker receive.",
            options =>
                Text(options.Cluster.Replication.FollowerThrottledBytesPerSecond)) { HasDefault = false, Unset = Text(long.MaxValue) },
        .. OfLogins,
        .. TopicConfigs.All.Where(topic => topic.Synonyms.Length > 0).SelectMany(OfTopics),
    ];

    /// <summary>Whether the broker has a setting of this Kafka name.</summary>
    public static bool IsKnown(string name) => Entries.Any(entry => entry.Name == name);

    /// <summary>A setting's value by these options; null when there is none.</summary>
    public static string? ValueOf(BrokerOptions options, string name) => Entries.FirstOrDefault(entry => entry.Name == name)?.Read(options);

    /// <summary>All settings of a broker with these options, each with all that it could have been, in Kafka's order.</summary>
    /// <param name="own">Settings made for the broker at run time.</param>
    /// <param name="ofAll">Settings made for all brokers at run time.</param>
    public static IEnumerable<DescribedConfig> Describe(
        BrokerOptions options, IReadOnlyDictionary<string, string> own, IReadOnlyDictionary<string, string> ofAll)
    {
        var made = own.Keys.Union(ofAll.Keys).ToList();
        foreach (var entry in Entries.Concat(ListenerEntries(options, made)).Concat(ListenerConfigs.Entries(options, made)))
        {
            if (Describe(entry, options, own, ofAll) is var described && (entry.HasDefault || described.Synonyms.Count > 0))
            {
                yield return described;
            }
        }

        // Of a newer version, or of an older one that had it: who wants to take it back has to see it. What it holds may be a secret.
        foreach (var name in made.Where(static name => !IsKnown(name) && !IsDynamic(name)).Order(StringComparer.Ordinal))
        {
            var synonyms = Made(name, own, ofAll);
            if (InertConfigs.Find(name) is { } inert)
            {
                yield return new(inert, synonyms[0].Value, synonyms[0].Source, IsReadOnly: false, synonyms);
                continue;
            }

            yield return new(new ConfigDefinition(name, ConfigType.Unknown, null, "This broker does not recognize this setting."), null,
                synonyms[0].Source, IsReadOnly: true, synonyms) { IsSensitive = true };
        }
    }

    /// <summary>The settings made for all brokers at run time.</summary>
    public static IEnumerable<DescribedConfig> DescribeDefaults(IReadOnlyDictionary<string, string> ofAll)
    {
        foreach (var described in Describe(Defaults, new Dictionary<string, string>(), ofAll))
        {
            if (described.Source == ConfigSource.DynamicDefaultBroker)
            {
                yield return described with { Synonyms = [described.Synonyms[0]] };
            }
        }
    }

    private static DescribedConfig Describe(Entry entry, BrokerOptions options, IReadOnlyDictionary<string, string> own, IReadOnlyDictionary<string, string> ofAll)
    {
        var value = entry.Read(options);
        var byDefault = entry.HasDefault ? entry.Read(Defaults) : null;
        var inert = own.ContainsKey(entry.Name) || ofAll.ContainsKey(entry.Name) ? InertConfigs.Find(entry.Name) : null;
        var isDynamic = inert is not null || IsDynamic(entry.Name);
        var synonyms = isDynamic ? Made(entry.Name, own, ofAll) : [];
        if (value is not null && value != (entry.HasDefault ? byDefault : entry.Unset))
        {
            synonyms.Add(new(entry.Name, value, ConfigSource.StaticBroker));
        }

        // As Kafka: a default under another name is only shown beside other values.
        if (entry.DefaultSynonym is var (name, standard))
        {
            if (synonyms.Count > 0)
            {
                synonyms.Add(new(name, standard, ConfigSource.Default));
            }
        }
        else if (byDefault is not null)
        {
            synonyms.Add(new(entry.Name, byDefault, ConfigSource.Default));
        }

        var definition = new ConfigDefinition(entry.Name, entry.Type, byDefault, inert?.Documentation ?? entry.Documentation);
        return synonyms.Count > 0
            ? new(definition, synonyms[0].Value, synonyms[0].Source, IsReadOnly: !isDynamic, synonyms)
            : new(definition, null, ConfigSource.Default, IsReadOnly: !isDynamic, synonyms);
    }

    /// <summary>What was made of a setting at run time.</summary>
    private static List<ConfigSynonym> Made(string name, IReadOnlyDictionary<string, string> own, IReadOnlyDictionary<string, string> ofAll)
    {
        var synonyms = new List<ConfigSynonym>(4);
        if (own.TryGetValue(name, out var set))
        {
            synonyms.Add(new(name, set, ConfigSource.DynamicBroker));
        }

        if (ofAll.TryGetValue(name, out var common))
        {
            synonyms.Add(new(name, common, ConfigSource.DynamicDefaultBroker));
        }

        return synonyms;
    }

    /// <summary>The setting that supplies a topic setting's default, and its older names in other units: what those say is read as the first one.</summary>
    private static IEnumerable<Entry> OfTopics(ConfigDefinition topic)
    {
        yield return new Entry(topic.Synonyms[0].Name, topic.Type, topic.Documentation, options => options.Topics.Defaults.GetValueOrDefault(topic.Name, topic.Default!))
        {
            DefaultSynonym = topic.Synonyms.Length > 1 ? topic.DefaultSynonym : null,
        };
        foreach (var older in topic.Synonyms.Skip(1))
        {
            var standard = older.Name == topic.DefaultSynonym!.Value.Name ? topic.DefaultSynonym.Value.Value : null;
            yield return new Entry(older.Name, older.Factor == 1
                ? ConfigType.Long
                : ConfigType.Int, $"Applies if {topic.Synonyms[0].Name} is not set.", _ => standard);
        }
    }

    private static string ListensAt(ListenerOptions listener) => $"{listener.Name}://{Bracketed(listener.Host)}:{listener.Port}";

    private static string ReachedAt(ListenerOptions listener) =>
        $"{listener.Name}://{Bracketed(listener.AdvertisedHost ?? listener.Host)}:{listener.AdvertisedPort ?? listener.Port}";

    private static string Bracketed(string host) => host.Contains(':') ? $"[{host}]" : host;

    private static string Join(IEnumerable<string> elements) => string.Join(',', elements);

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Text(bool value) => value ? "true" : "false";

    /// <summary>Kafka has no word for no limit.</summary>
    private static string CleanerRate(long bytesPerSecond) => bytesPerSecond == 0 ? NoCleanerRate : Text(bytesPerSecond);

    /// <param name="Read">Its value in options; null for none.</param>
    internal sealed record Entry(string Name, ConfigType Type, string Documentation, Func<BrokerOptions, string?> Read)
    {
        /// <summary>False for what each node has to be told, and for what Kafka only shows when it is set.</summary>
        public bool HasDefault { get; init; } = true;

        /// <summary>The value that counts as none where there is no default.</summary>
        public string? Unset { get; init; }

        /// <summary>Another setting, under which the default is shown; null for this one.</summary>
        public (string Name, string? Value)? DefaultSynonym { get; init; }
    }
}
