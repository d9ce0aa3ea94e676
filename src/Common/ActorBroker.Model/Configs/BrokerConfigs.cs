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
        new("node.id", ConfigType.Int, "Number of this node.", options => Text(options.Node.Id.Value)) { HasDefault = false },
        new("broker.id", ConfigType.Int, "Older name of node.id.", options => Text(options.Node.Id.Value)) { HasDefault = false },
        new("broker.rack", ConfigType.String, "Rack or zone the node stands in.", options => options.Node.Rack),
        new("listeners", ConfigType.List, "Where the broker listens.", options => Join(options.Listeners.Select(ListensAt))),
        new("advertised.listeners", ConfigType.List, "Under which addresses clients reach the broker.", options => Join(options.Listeners.Select(ReachedAt))) { HasDefault = false },
        new("listener.security.protocol.map", ConfigType.String, "Security protocol of each listener.", options => Join(options.Listeners.Select(listener => $"{listener.Name}:{listener.Protocol.KafkaName()}"))),
        new("log.dirs", ConfigType.List, "Directories for the logs.", options => Join(options.Storage.DataDirs)) { HasDefault = false },
        new(CordonedDirs, ConfigType.List, "Those of them that get no new replicas; * for all.", options => Join(options.Storage.CordonedDirs)),
        new("socket.listen.backlog.size", ConfigType.Int, "Connections that may wait to be accepted.", options => Text(options.Network.ListenBacklog)),
        new("socket.send.buffer.bytes", ConfigType.Int, "Send buffer of a connection; -1 is the operating system's choice.", options => Text(options.Network.SocketSendBufferBytes)),
        new("socket.receive.buffer.bytes", ConfigType.Int, "Receive buffer of a connection; -1 is the operating system's choice.", options => Text(options.Network.SocketReceiveBufferBytes)),
        new("socket.request.max.bytes", ConfigType.Int, "Longest request.", options => Text(options.Limits.RequestMaxBytes)),
        new("queued.max.request.bytes", ConfigType.Long, "Bytes of requests in memory above which no further one is read.", options => Text(options.Limits.QueuedRequestMaxBytes)),
        new("connections.max.idle.ms", ConfigType.Long, "Milliseconds after which an idle connection is closed.", options => Text(options.Limits.ConnectionsMaxIdleMs)),
        new("max.connections", ConfigType.Int, "Connections to this node.", options => Text(options.Limits.MaxConnections)),
        new(ConnectionsPerIp, ConfigType.Int, "Connections from one address.", options => Text(options.Limits.MaxConnectionsPerIp)),
        new(ConnectionsPerIpOverrides, ConfigType.String, "Other limits for single addresses.", options => Join(options.Limits.MaxConnectionsPerIpOverrides.Select(limit => $"{limit.Key}:{limit.Value}"))),
        new(ConnectionRate, ConfigType.Int, "New connections a second to this node.", options => Text(options.Limits.MaxConnectionCreationRate)),
        new("quota.window.num", ConfigType.Int, "Windows over which rates are measured for quotas.", options => Text(options.Quotas.WindowNum)),
        new("quota.window.size.seconds", ConfigType.Int, "Seconds of such a window.", options => Text(options.Quotas.WindowSizeMs / 1_000)),
        new("controller.quota.window.num", ConfigType.Int, "Windows for which clients save up partitions that they may create and delete.", options => Text(options.Quotas.ControllerWindowNum)),
        new("controller.quota.window.size.seconds", ConfigType.Int, "Seconds of such a window.", options => Text(options.Quotas.ControllerWindowSizeMs / 1_000)),
        new("fetch.max.bytes", ConfigType.Int, "Most bytes of one fetch response.", options => Text(options.Limits.FetchMaxBytes)),
        new("max.incremental.fetch.session.cache.slots", ConfigType.Int, "Fetch sessions that the node remembers.", options => Text(options.Limits.FetchSessionSlots)),
        new("max.request.partition.size.limit", ConfigType.Int, "Most partitions in one answer to DescribeTopicPartitions.", options => Text(options.Limits.DescribePartitionsMax)),
        new("authorizer.class.name", ConfigType.String, "What decides who may do what; empty for nothing.", options => options.Authorizer.Enabled ? "org.apache.kafka.metadata.authorizer.StandardAuthorizer" : ""),
        new("auto.create.topics.enable", ConfigType.Boolean, "Whether asking for a topic creates it.", options => Text(options.Topics.AutoCreate)),
        new("delete.topic.enable", ConfigType.Boolean, "Whether topics can be deleted.", options => Text(options.Topics.DeleteEnabled)),
        new("num.partitions", ConfigType.Int, "Partitions of a topic that does not say.", options => Text(options.Topics.NumPartitions)),
        new("default.replication.factor", ConfigType.Int, "Replicas of a topic that does not say.", options => Text(options.Topics.DefaultReplicationFactor)),
        new("group.min.session.timeout.ms", ConfigType.Int, "Shortest session timeout of a group's member.", options => Text(options.Groups.MinSessionTimeoutMs)),
        new("group.max.session.timeout.ms", ConfigType.Int, "Longest session timeout of a group's member.", options => Text(options.Groups.MaxSessionTimeoutMs)),
        new("group.initial.rebalance.delay.ms", ConfigType.Int, "Milliseconds that an empty group waits for more members.", options => Text(options.Groups.InitialRebalanceDelayMs)),
        new("group.max.size", ConfigType.Int, "Most members of a group.", options => Text(options.Groups.MaxSize)),
        new("group.consumer.session.timeout.ms", ConfigType.Int, "Milliseconds that a member of a consumer group may be silent.", options => Text(options.Groups.Consumer.SessionTimeoutMs)),
        new("group.consumer.min.session.timeout.ms", ConfigType.Int, "Shortest session timeout of a consumer group.", options => Text(options.Groups.Consumer.MinSessionTimeoutMs)),
        new("group.consumer.max.session.timeout.ms", ConfigType.Int, "Longest session timeout of a consumer group.", options => Text(options.Groups.Consumer.MaxSessionTimeoutMs)),
        new("group.consumer.heartbeat.interval.ms", ConfigType.Int, "Milliseconds between two heartbeats of a consumer group's member.", options => Text(options.Groups.Consumer.HeartbeatIntervalMs)),
        new("group.consumer.min.heartbeat.interval.ms", ConfigType.Int, "Shortest heartbeat interval of a consumer group.", options => Text(options.Groups.Consumer.MinHeartbeatIntervalMs)),
        new("group.consumer.max.heartbeat.interval.ms", ConfigType.Int, "Longest heartbeat interval of a consumer group.", options => Text(options.Groups.Consumer.MaxHeartbeatIntervalMs)),
        new(ConsumerAssignmentInterval, ConfigType.Int, "Shortest milliseconds between two assignments of a consumer group.", options => Text(options.Groups.Consumer.AssignmentIntervalMs)),
        new("group.consumer.min.assignment.interval.ms", ConfigType.Int, "Shortest assignment interval of a consumer group.", options => Text(options.Groups.Consumer.MinAssignmentIntervalMs)),
        new("group.consumer.max.assignment.interval.ms", ConfigType.Int, "Longest assignment interval of a consumer group.", options => Text(options.Groups.Consumer.MaxAssignmentIntervalMs)),
        new("group.consumer.max.size", ConfigType.Int, "Most members of a consumer group.", options => Text(options.Groups.Consumer.MaxSize)),
        new("group.consumer.assignors", ConfigType.List, "What members of consumer groups can choose from.", options => Join(options.Groups.Consumer.Assignors)),
        new("group.consumer.migration.policy", ConfigType.String, "Which live groups may change their protocol.", options => options.Groups.Consumer.MigrationPolicy.ToString().ToLowerInvariant()),
        new("group.consumer.regex.refresh.interval.ms", ConfigType.Int, "Milliseconds after which regular expressions are matched with the topics again.", options => Text(options.Groups.Consumer.RegexRefreshIntervalMs)),
        new("group.streams.session.timeout.ms", ConfigType.Int, "Milliseconds that a member of a streams group may be silent.", options => Text(options.Groups.Streams.SessionTimeoutMs)),
        new("group.streams.min.session.timeout.ms", ConfigType.Int, "Shortest session timeout of a streams group.", options => Text(options.Groups.Streams.MinSessionTimeoutMs)),
        new("group.streams.max.session.timeout.ms", ConfigType.Int, "Longest session timeout of a streams group.", options => Text(options.Groups.Streams.MaxSessionTimeoutMs)),
        new("group.streams.heartbeat.interval.ms", ConfigType.Int, "Milliseconds between two heartbeats of a streams group's member.", options => Text(options.Groups.Streams.HeartbeatIntervalMs)),
        new("group.streams.min.heartbeat.interval.ms", ConfigType.Int, "Shortest heartbeat interval of a streams group.", options => Text(options.Groups.Streams.MinHeartbeatIntervalMs)),
        new("group.streams.max.heartbeat.interval.ms", ConfigType.Int, "Longest heartbeat interval of a streams group.", options => Text(options.Groups.Streams.MaxHeartbeatIntervalMs)),
        new(StreamsAssignmentInterval, ConfigType.Int, "Shortest milliseconds between two assignments of a streams group.", options => Text(options.Groups.Streams.AssignmentIntervalMs)),
        new("group.streams.min.assignment.interval.ms", ConfigType.Int, "Shortest assignment interval of a streams group.", options => Text(options.Groups.Streams.MinAssignmentIntervalMs)),
        new("group.streams.max.assignment.interval.ms", ConfigType.Int, "Longest assignment interval of a streams group.", options => Text(options.Groups.Streams.MaxAssignmentIntervalMs)),
        new("group.streams.initial.rebalance.delay.ms", ConfigType.Int, "Milliseconds that an empty streams group waits for more members.", options => Text(options.Groups.Streams.InitialRebalanceDelayMs)),
        new("group.streams.num.standby.replicas", ConfigType.Int, "Standby tasks for each task with state.", options => Text(options.Groups.Streams.StandbyReplicas)),
        new("group.streams.max.standby.replicas", ConfigType.Int, "Most standby tasks for each that a streams group may set.", options => Text(options.Groups.Streams.MaxStandbyReplicas)),
        new("group.streams.max.size", ConfigType.Int, "Most members of a streams group.", options => Text(options.Groups.Streams.MaxSize)),
        new("group.coordinator.rebalance.protocols", ConfigType.List, "Protocols that members of groups may use. Deprecated: features say it.", options => Join(options.Groups.RebalanceProtocols)),
        new("offset.metadata.max.bytes", ConfigType.Int, "Longest text stored with a committed offset.", options => Text(options.Groups.OffsetMetadataMaxBytes)),
        new("offsets.retention.minutes", ConfigType.Int, "Minutes for which offsets outlive their group's last member.", options => Text(options.Groups.OffsetsRetentionMs / 60_000)),
        new("offsets.retention.check.interval.ms", ConfigType.Long, "Milliseconds between two searches for expired offsets.", options => Text(options.Groups.OffsetsRetentionCheckIntervalMs)),
        new("offsets.commit.timeout.ms", ConfigType.Int, "Milliseconds that a commit may wait.", options => Text(options.Groups.OffsetsCommitTimeoutMs)),
        new("offsets.load.buffer.size", ConfigType.Int, "Bytes read at once when offsets are loaded.", options => Text(options.Groups.OffsetsLoadBufferBytes)),
        new("offsets.topic.num.partitions", ConfigType.Int, "Partitions of __consumer_offsets.", options => Text(options.Groups.OffsetsTopicPartitions)),
        new("offsets.topic.replication.factor", ConfigType.Short, "Replicas of __consumer_offsets.", options => Text(options.Groups.OffsetsTopicReplicationFactor)),
        new("offsets.topic.segment.bytes", ConfigType.Int, "Segment size of __consumer_offsets.", options => Text(options.Groups.OffsetsTopicSegmentBytes)),
        new("producer.id.expiration.ms", ConfigType.Int, "Milliseconds after which an idle producer is forgotten.", options => Text(options.Producers.IdExpirationMs)),
        new("producer.id.expiration.check.interval.ms", ConfigType.Int, "Milliseconds between two searches for forgotten producers.", options => Text(options.Producers.IdExpirationCheckIntervalMs)),
        new("transaction.partition.verification.enable", ConfigType.Boolean, "Whether leaders ask for the transactions of producers that add partitions themselves.", options => Text(options.Producers.VerifyTransactions)),
        new("add.partitions.to.txn.retry.backoff.ms", ConfigType.Int, "Milliseconds before a leader asks a transaction's coordinator again.", options => Text(options.Producers.AddPartitionsRetryPauseMs)),
        new("add.partitions.to.txn.retry.backoff.max.ms", ConfigType.Int, "Milliseconds for which it does so.", options => Text(options.Producers.AddPartitionsRetryMaxMs)),
        new("transaction.max.timeout.ms", ConfigType.Int, "Longest transaction that a producer may ask for.", options => Text(options.Transactions.MaxTimeoutMs)),
        new("transactional.id.expiration.ms", ConfigType.Int, "Milliseconds after which an unused transactional id is forgotten.", options => Text(options.Transactions.IdExpirationMs)),
        new("transaction.remove.expired.transaction.cleanup.interval.ms", ConfigType.Int, "Milliseconds between two searches for unused transactional ids.", options => Text(options.Transactions.IdExpirationCheckIntervalMs)),
        new("transaction.state.log.load.buffer.size", ConfigType.Int, "Bytes read at once when transactions are loaded.", options => Text(options.Transactions.StateLoadBufferBytes)),
        new("transaction.state.log.num.partitions", ConfigType.Int, "Partitions of __transaction_state.", options => Text(options.Transactions.StateTopicPartitions)),
        new("transaction.state.log.replication.factor", ConfigType.Short, "Replicas of __transaction_state.", options => Text(options.Transactions.StateTopicReplicationFactor)),
        new("transaction.state.log.min.isr", ConfigType.Int, "Replicas of __transaction_state that must be in sync for a write.", options => Text(options.Transactions.StateTopicMinInSyncReplicas)),
        new("transaction.state.log.segment.bytes", ConfigType.Int, "Segment size of __transaction_state.", options => Text(options.Transactions.StateTopicSegmentBytes)),
        new("group.share.session.timeout.ms", ConfigType.Int, "Milliseconds after which a silent member is out of its share group.", options => Text(options.ShareGroups.SessionTimeoutMs)),
        new("group.share.min.session.timeout.ms", ConfigType.Int, "Shortest session timeout that a share group may set.", options => Text(options.ShareGroups.MinSessionTimeoutMs)),
        new("group.share.max.session.timeout.ms", ConfigType.Int, "Longest session timeout that a share group may set.", options => Text(options.ShareGroups.MaxSessionTimeoutMs)),
        new("group.share.heartbeat.interval.ms", ConfigType.Int, "Milliseconds between two heartbeats of a member.", options => Text(options.ShareGroups.HeartbeatIntervalMs)),
        new("group.share.min.heartbeat.interval.ms", ConfigType.Int, "Shortest heartbeat interval that a share group may set.", options => Text(options.ShareGroups.MinHeartbeatIntervalMs)),
        new("group.share.max.heartbeat.interval.ms", ConfigType.Int, "Longest heartbeat interval that a share group may set.", options => Text(options.ShareGroups.MaxHeartbeatIntervalMs)),
        new(ShareAssignmentInterval, ConfigType.Int, "Milliseconds between two assignments of a share group.", options => Text(options.ShareGroups.AssignmentIntervalMs)),
        new("group.share.min.assignment.interval.ms", ConfigType.Int, "Shortest assignment interval that a share group may set.", options => Text(options.ShareGroups.MinAssignmentIntervalMs)),
        new("group.share.max.assignment.interval.ms", ConfigType.Int, "Longest assignment interval that a share group may set.", options => Text(options.ShareGroups.MaxAssignmentIntervalMs)),
        new("group.share.max.size", ConfigType.Int, "Most members of a share group.", options => Text(options.ShareGroups.MaxSize)),
        new("group.share.max.share.sessions", ConfigType.Int, "Members of share groups that read from this broker at a time.", options => Text(options.ShareGroups.MaxSessions)),
        new("group.share.record.lock.duration.ms", ConfigType.Int, "Milliseconds for which a member has a record.", options => Text(options.ShareGroups.RecordLockDurationMs)),
        new("group.share.min.record.lock.duration.ms", ConfigType.Int, "Shortest record lock that a share group may set.", options => Text(options.ShareGroups.MinRecordLockDurationMs)),
        new("group.share.max.record.lock.duration.ms", ConfigType.Int, "Longest record lock that a share group may set.", options => Text(options.ShareGroups.MaxRecordLockDurationMs)),
        new("group.share.delivery.count.limit", ConfigType.Int, "Deliveries of a record before it is given up.", options => Text(options.ShareGroups.DeliveryCountLimit)),
        new("group.share.min.delivery.count.limit", ConfigType.Int, "Fewest deliveries that a share group may set.", options => Text(options.ShareGroups.MinDeliveryCountLimit)),
        new("group.share.max.delivery.count.limit", ConfigType.Int, "Most deliveries that a share group may set.", options => Text(options.ShareGroups.MaxDeliveryCountLimit)),
        new("group.share.partition.max.record.locks", ConfigType.Int, "Records of a partition that a share group may have out.", options => Text(options.ShareGroups.PartitionMaxRecordLocks)),
        new("group.share.min.partition.max.record.locks", ConfigType.Int, "Fewest records that a share group may set as its limit.", options => Text(options.ShareGroups.MinPartitionMaxRecordLocks)),
        new("group.share.max.partition.max.record.locks", ConfigType.Int, "Most records that a share group may set as its limit.", options => Text(options.ShareGroups.MaxPartitionMaxRecordLocks)),
        new(DeadLetterTopicPrefix, ConfigType.String, "How the names of share groups' dead-letter topics begin.", options => options.ShareGroups.DeadLetterTopicPrefix),
        new(DeadLetterTopicCreation, ConfigType.Boolean, "Whether a missing dead-letter topic is created when there is something for it.", options => Text(options.ShareGroups.CreatesDeadLetterTopics)),
        new("group.share.initialize.retry.interval.ms", ConfigType.Int, "Milliseconds before the state of a share partition is begun again.", options => Text(options.ShareGroups.InitializeRetryIntervalMs)),
        new("share.coordinator.snapshot.update.records.per.snapshot", ConfigType.Int, "Updates of a share partition between two snapshots.", options => Text(options.ShareGroups.StateUpdatesPerSnapshot)),
        new("share.coordinator.cold.partition.snapshot.interval.ms", ConfigType.Int, "Milliseconds after which a share partition that rests has a snapshot.", options => Text(options.ShareGroups.StateColdIntervalMs)),
        new("share.coordinator.state.topic.prune.interval.ms", ConfigType.Int, "Milliseconds between two deletions of old records of __share_group_state.", options => Text(options.ShareGroups.StatePruneIntervalMs)),
        new("share.coordinator.write.timeout.ms", ConfigType.Int, "Milliseconds that a write of a share partition's state may wait.", options => Text(options.ShareGroups.StateWriteTimeoutMs)),
        new("share.coordinator.load.buffer.size", ConfigType.Int, "Bytes read at once when states of share partitions are loaded.", options => Text(options.ShareGroups.StateLoadBufferBytes)),
        new("share.coordinator.state.topic.num.partitions", ConfigType.Int, "Partitions of __share_group_state.", options => Text(options.ShareGroups.StateTopicPartitions)),
        new("share.coordinator.state.topic.replication.factor", ConfigType.Short, "Replicas of __share_group_state.", options => Text(options.ShareGroups.StateTopicReplicationFactor)),
        new("share.coordinator.state.topic.min.isr", ConfigType.Short, "Replicas of __share_group_state that must be in sync for a write.", options => Text(options.ShareGroups.StateTopicMinInSyncReplicas)),
        new("share.coordinator.state.topic.segment.bytes", ConfigType.Int, "Segment size of __share_group_state.", options => Text(options.ShareGroups.StateTopicSegmentBytes)),
        new("num.recovery.threads.per.data.dir", ConfigType.Int, "Partitions of one directory recovered at the same time.", options => Text(options.Storage.RecoveryThreadsPerDataDir)),
        new("log.retention.check.interval.ms", ConfigType.Long, "Milliseconds between two searches for segments to delete.", options => Text(options.Storage.RetentionCheckIntervalMs)),
        new("log.flush.offset.checkpoint.interval.ms", ConfigType.Int, "Milliseconds between two recovery point checkpoints.", options => Text(options.Storage.RecoveryPointCheckpointIntervalMs)),
        new("log.flush.start.offset.checkpoint.interval.ms", ConfigType.Int, "Milliseconds between two log start offset checkpoints.", options => Text(options.Storage.StartOffsetCheckpointIntervalMs)),
        new("replica.high.watermark.checkpoint.interval.ms", ConfigType.Long, "Milliseconds between two high watermark checkpoints.", options => Text(options.Storage.HighWatermarkCheckpointIntervalMs)),
        new("log.cleaner.enable", ConfigType.Boolean, "Whether compacted topics are compacted.", options => Text(options.Storage.Cleaner.Enabled)),
        new("log.cleaner.dedupe.buffer.size", ConfigType.Long, "Most bytes of memory for the keys of one log.", options => Text(options.Storage.Cleaner.OffsetMapBytes)),
        new("log.cleaner.backoff.ms", ConfigType.Long, "Milliseconds to wait when no log needs compaction.", options => Text(options.Storage.Cleaner.BackoffMs)),
        new("log.cleaner.io.max.bytes.per.second", ConfigType.Double, "Bytes a second that compaction reads and writes.", options => CleanerRate(options.Storage.Cleaner.MaxBytesPerSecond)),
        new("num.replica.alter.log.dirs.threads", ConfigType.Int, "Replicas moved between data directories at the same time; 0 for as many as there are directories.", options => Text(options.Storage.Mover.Threads)),
        new("replica.alter.log.dirs.io.max.bytes.per.second", ConfigType.Long, "Bytes a second copied between data directories; 0 for no limit.", options => Text(options.Storage.Mover.MaxBytesPerSecond)) { HasDefault = false, Unset = "0" },
        new("replica.selector.class", ConfigType.String, "Chooses the replica that consumers who state their rack read from.", options => options.Cluster.Replication.ReplicaSelector == ReplicaSelector.RackAware ? "org.apache.kafka.common.replica.RackAwareReplicaSelector" : null),
        new(LeaderThrottledRate, ConfigType.Long, "Bytes a second that this broker sends to throttled followers.", options => Text(options.Cluster.Replication.LeaderThrottledBytesPerSecond)) { HasDefault = false, Unset = Text(long.MaxValue) },
        new(FollowerThrottledRate, ConfigType.Long, "Bytes a second that throttled replicas of this broker receive.", options => Text(options.Cluster.Replication.FollowerThrottledBytesPerSecond)) { HasDefault = false, Unset = Text(long.MaxValue) },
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

            yield return new(new ConfigDefinition(name, ConfigType.Unknown, null, "This broker does not know it."), null, synonyms[0].Source, IsReadOnly: true, synonyms) { IsSensitive = true };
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
            yield return new Entry(older.Name, older.Factor == 1 ? ConfigType.Long : ConfigType.Int, $"Counts where {topic.Synonyms[0].Name} is not set.", _ => standard);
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
