using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>A node's settings, as immutable data. The attributes declare them; see docs/internals/settings.md.</summary>
public sealed record BrokerOptions
{
    [NodeSection("node")]
    public NodeOptions Node { get; init; } = new();

    [NodeSection("cluster")]
    public ClusterOptions Cluster { get; init; } = new();

    /// <summary>The minimum log level: trace, debug, info, warning, error, fatal or off. The log is written to standard output.</summary>
    [NodeSetting("log-level")]
    public LogSeverity LogLevel { get; init; } = LogSeverity.Info;

    /// <summary>
    /// The log format: plain or json. With json, each line is an object with time, level, category, event, message, values and, if present,
    /// exception (docs/reference/logging.md).
    /// </summary>
    [NodeSetting("log-format")]
    public LogFormat LogFormat { get; init; }

    /// <summary>
    /// An existing directory for crash dumps (actorbroker-PID-TIME.dmp) and their thread reports (.crashreport.json); empty disables dumps.
    /// A dump contains all thread stacks and the memory that they reference, which can include record data.
    /// </summary>
    [NodeSetting("crash-dump-directory", Default = "\"\"", IsPath = true)]
    public string? CrashDumpDirectory { get; init; }

    /// <summary>
    /// The client listeners, as NAME://host:port with unique names and ports. An empty host means all interfaces, and port 0 any free port.
    /// Put an IPv6 address in brackets. The default listener is not secured, so it binds only to loopback.
    /// </summary>
    [NodeSetting("listeners", Kafka = "listeners", Note = "all interfaces by default", Default = """["PLAINTEXT://127.0.0.1:9092"]""",
        IsCustom = true)]
    [NodeSettingPart("advertised-listeners", "The address that clients use to reach each listener, as NAME://host:port. A listener without "
        + "an entry advertises its bind address, or the machine's host name if it binds to all interfaces. 0.0.0.0 is rejected because "
        + "clients cannot connect to it.", Kind = SettingKind.List, Kafka = "advertised.listeners")]
    [NodeSettingPart("listener-security-protocols", "The security protocol of each listener, as NAME:PROTOCOL. PLAINTEXT has no encryption "
        + "or authentication, SSL uses TLS, and SASL_PLAINTEXT and SASL_SSL add SASL authentication.", Kind = SettingKind.List,
        Kafka = "listener.security.protocol.map",
        Default = """["SASL_SSL:SASL_SSL", "PLAINTEXT:PLAINTEXT", "SSL:SSL", "SASL_PLAINTEXT:SASL_PLAINTEXT"]""")]
    [NodeSection("tls", Type = typeof(TlsOptions))]
    [NodeSection("sasl", Type = typeof(SaslOptions))]
    public IReadOnlyList<ListenerOptions> Listeners { get; init; } = [new()];

    /// <summary>
    /// The initial SCRAM users of a new cluster, as name:password, so that an administrator can authenticate and create other users. Use
    /// the same list on every node. It has no effect once the cluster has had a broker. Prefer the environment variable
    /// ACTORBROKER__FIRST_USERS to a file.
    /// </summary>
    [NodeSetting("first-users", Note = "replaces kafka-storage format --add-scram", IsSecret = true, IsCustom = true)]
    public IReadOnlyDictionary<string, Secret> FirstUsers { get; init; } = new Dictionary<string, Secret>();

    [NodeSection("delegation-tokens")]
    public DelegationTokenOptions DelegationTokens { get; init; } = new();

    [NodeSection("network")]
    public NetworkOptions Network { get; init; } = new();

    [NodeSection("limits")]
    public LimitOptions Limits { get; init; } = new();

    [NodeSection("quotas")]
    public QuotaOptions Quotas { get; init; } = new();

    [NodeSection("authorizer")]
    public AuthorizerOptions Authorizer { get; init; } = new();

    [NodeSection("audit")]
    public AuditOptions Audit { get; init; } = new();

    [NodeSection("metrics")]
    public MetricsOptions Metrics { get; init; } = new();

    [NodeSection("otlp")]
    public OtlpOptions Otlp { get; init; } = new();

    [NodeSection("console")]
    public ConsoleOptions Console { get; init; } = new();

    [NodeSection("rest")]
    internal RestOptions Rest { get; init; } = new();

    [NodeSection("registry")]
    internal RegistryOptions Registry { get; init; } = new();

    [NodeSection("connect")]
    internal ConnectOptions Connect { get; init; } = new();

    [NodeSection("sql")]
    internal SqlOptions Sql { get; init; } = new();

    [NodeSection("http")]
    internal HttpOptions Http { get; init; } = new();

    [NodeSection("client-metrics")]
    public ClientMetricsOptions ClientMetrics { get; init; } = new();

    [NodeSection("topics")]
    public TopicOptions Topics { get; init; } = new();

    [NodeSection("groups")]
    public GroupOptions Groups { get; init; } = new();

    [NodeSection("replicas")]
    public ReplicaOptions Replicas { get; init; } = new();

    [NodeSection("mirroring")]
    internal MirroringOptions Mirroring { get; init; } = new();

    [NodeSection("balancing")]
    internal BalancingOptions Balancing { get; init; } = new();

    [NodeSection("tiering")]
    internal TieringOptions Tiering { get; init; } = new();

    [NodeSection("producers")]
    public ProducerIdOptions Producers { get; init; } = new();

    [NodeSection("transactions")]
    public TransactionOptions Transactions { get; init; } = new();

    [NodeSection("share-groups", KafkaPrefix = "group.share")]
    public ShareOptions ShareGroups { get; init; } = new();

    [NodeSection("storage")]
    public StorageOptions Storage { get; init; } = new();

    /// <summary>Settings for the actor system, as HOCON text with the root key <c>akka</c>; empty for none.</summary>
    public string AkkaHocon { get; init; } = "";
}

/// <summary>How important a logged event is; the numbers are those of Microsoft.Extensions.Logging.</summary>
public enum LogSeverity
{
    Trace = 0,
    Debug = 1,
    Info = 2,
    Warning = 3,
    Error = 4,
    Fatal = 5,
    Off = 6,
}

/// <summary>How a line of the log looks.</summary>
public enum LogFormat
{
    /// <summary>For people.</summary>
    Plain,

    /// <summary>For programs: each line is a JSON object.</summary>
    Json,
}

/// <summary>What a node does in its cluster.</summary>
[Flags]
public enum NodeRoles
{
    None = 0,

    /// <summary>It keeps a copy of the metadata journal and may be the controller.</summary>
    Controller = 1,

    /// <summary>It holds partitions and serves clients.</summary>
    Broker = 2,
    All = Controller | Broker,

    /// <summary>It runs connectors' tasks. By default a broker does so too, without this role.</summary>
    Worker = 4,
}

/// <summary>The node's identity and roles.</summary>
public sealed record NodeOptions
{
    /// <summary>The node's id: 0 or greater, and unique in the cluster. A data directory is permanently bound to one node id.</summary>
    [NodeSetting("id", Kind = SettingKind.Integer, Max = int.MaxValue, Kafka = "node.id, broker.id", Note = "1 in its sample configuration",
        IsCustom = true)]
    public NodeId Id { get; init; } = new(1);

    /// <summary>
    /// The cluster id: 22 characters of URL-safe base64. null uses the id in the data directory, or generates an id if the directory is
    /// empty. A directory that belongs to another cluster is rejected.
    /// </summary>
    [NodeSetting("cluster-id", Note = "Kafka sets this when storage is formatted")]
    public string? ClusterId { get; init; }

    /// <summary>
    /// The node's roles. A "controller" stores a copy of the metadata journal, can become the active controller and is listed in
    /// cluster.voters. A "broker" hosts partitions and serves clients. A standalone node has both roles. A "worker" runs connectors' tasks.
    /// </summary>
    [NodeSetting("roles", Kind = SettingKind.List, Kafka = "process.roles", Note = "no default", IsCustom = true)]
    public NodeRoles Roles { get; init; } = NodeRoles.All;

    /// <summary>
    /// Whether the broker role implies the worker role. Set it to false in a cluster with dedicated workers, so that connectors cannot take
    /// CPU time or memory from the brokers.
    /// </summary>
    [NodeSetting("broker-is-worker")]
    internal bool BrokerIsWorker { get; init; } = true;

    internal bool IsWorker => Roles.HasFlag(NodeRoles.Worker) || (BrokerIsWorker && Roles.HasFlag(NodeRoles.Broker));

    internal bool IsWorkerWithoutBroker => IsWorker && !Roles.HasFlag(NodeRoles.Broker);

    /// <summary>
    /// Gets whether the voters come from Kafka's controller.quorum.bootstrap.servers, which has no node ids. On a node
    /// that is only a broker, the ids of the voters are then placeholders.
    /// </summary>
    internal bool UsesBootstrapServers { get; init; }

    /// <summary>The name of the node's rack or availability zone; null for none.</summary>
    [NodeSetting("rack", Kafka = "broker.rack")]
    public string? Rack { get; init; }

    /// <summary>
    /// How long a graceful shutdown waits for leadership to move to other brokers, and then for in-flight requests to finish, before it
    /// closes connections. A node does not wait for new leaders if the remaining controllers have no majority, so all nodes can be stopped
    /// together.
    /// </summary>
    [NodeSetting("shutdown-timeout")]
    public int ShutdownTimeoutMs { get; init; } = 30_000;
}

/// <summary>One address on which the broker listens, and the address under which clients reach it.</summary>
public sealed record ListenerOptions
{
    /// <summary>Upper case, distinct.</summary>
    public string Name { get; init; } = "PLAINTEXT";

    public SecurityProtocol Protocol { get; init; } = SecurityProtocol.Plaintext;

    /// <summary>A name or an address without brackets; empty for all interfaces.</summary>
    public string Host { get; init; } = "127.0.0.1";

    /// <summary>0 for any free one.</summary>
    public int Port { get; init; } = 9092;

    /// <summary>What Metadata responses say; null for <see cref="Host"/>, or the machine's name where that is empty.</summary>
    public string? AdvertisedHost { get; init; }

    /// <summary>What Metadata responses say; null for the port listened on.</summary>
    public int? AdvertisedPort { get; init; }

    /// <summary>Null exactly where <see cref="Protocol"/> does not encrypt.</summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>How clients log in; null where they need not.</summary>
    public SaslOptions? Sasl { get; init; }
}

/// <summary>The sockets of the client listeners.</summary>
public sealed record NetworkOptions
{
    /// <summary>Maximum connections waiting to be accepted. The default is the same as Kestrel's.</summary>
    [NodeSetting("listen-backlog", Min = 1, Kafka = "socket.listen.backlog.size", Note = "default 50")]
    public int ListenBacklog { get; init; } = 512;

    /// <summary>
    /// The socket send buffer size. -1 lets the OS grow the buffer, so the sending thread rarely waits for a fast consumer
    /// (docs/performance.md). A slow consumer can then occupy up to the OS limit (net.ipv4.tcp_wmem on Linux, 4 MiB by default). Records
    /// sent from files share page cache memory, except with TLS, which copies them. Set a size to cap the buffer.
    /// </summary>
    [NodeSetting("socket-send-buffer-bytes", Min = -1, Kafka = "socket.send.buffer.bytes", Note = "default 100 KiB")]
    public int SocketSendBufferBytes { get; init; } = -1;

    /// <summary>The socket receive buffer size. -1 lets the OS tune it.</summary>
    [NodeSetting("socket-receive-buffer-bytes", Min = -1, Kafka = "socket.receive.buffer.bytes", Note = "default 100 KiB")]
    public int SocketReceiveBufferBytes { get; init; } = -1;

    /// <summary>
    /// Whether the node tries to connect to each advertised address at startup and reports unreachable addresses. The node starts either
    /// way.
    /// </summary>
    [NodeSetting("check-advertised")]
    public bool CheckAdvertised { get; init; } = true;

    /// <summary>The connection timeout for check-advertised.</summary>
    [NodeSetting("check-advertised-timeout", Min = 1)]
    public int CheckAdvertisedTimeoutMs { get; init; } = 2_000;
}

/// <summary>
/// Limits on clients. At a limit, the broker first stops reading and then rejects requests with an error that names the limit.
/// </summary>
public sealed record LimitOptions
{
    /// <summary>Maximum request size. A connection that declares a larger request is closed.</summary>
    [NodeSetting("request-max-bytes", Min = 1, Kafka = "socket.request.max.bytes")]
    public int RequestMaxBytes { get; init; } = 100 * 1024 * 1024;

    /// <summary>
    /// Maximum total size of requests in memory; at least request-max-bytes. At the limit, the broker stops reading until a request
    /// completes. A quarter is reserved for small requests. While other clients wait for memory, a client that stalls mid-request is
    /// disconnected after three seconds.
    /// </summary>
    [NodeSetting("queued-request-max-bytes", Min = 1, Kafka = "queued.max.request.bytes", Note = "default unlimited")]
    public long QueuedRequestMaxBytes { get; init; } = 512L * 1024 * 1024;

    /// <summary>Maximum unused request memory retained for reuse. The excess is returned to the OS after a few seconds.</summary>
    [NodeSetting("retained-request-bytes")]
    public long RetainedRequestBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>Maximum in-flight requests per connection. At the limit, the broker stops reading from the connection.</summary>
    [NodeSetting("requests-in-flight-per-connection", Min = 1, Max = 65_536, Note = "Kafka processes one at a time")]
    public int RequestsInFlightPerConnection { get; init; } = 64;

    /// <summary>The time after which an idle connection is closed; -1 for no limit.</summary>
    [NodeSetting("connections-max-idle", Min = -1, Kafka = "connections.max.idle.ms")]
    public long ConnectionsMaxIdleMs { get; init; } = 600_000;

    /// <summary>Maximum connections to this node. Further connections are closed immediately.</summary>
    [NodeSetting("max-connections", Min = 1, Kafka = "max.connections", Note = "default unlimited")]
    public int MaxConnections { get; init; } = 20_000;

    /// <summary>Maximum connections from one IP address. Further connections are closed immediately.</summary>
    [NodeSetting("max-connections-per-ip", Kafka = "max.connections.per.ip")]
    public int MaxConnectionsPerIp { get; init; } = int.MaxValue;

    /// <summary>Per-host overrides of max-connections-per-ip, such as "10.0.0.1:500" or "build.example:20".</summary>
    [NodeSetting("max-connections-per-ip-overrides", Kafka = "max.connections.per.ip.overrides", IsCustom = true)]
    public IReadOnlyDictionary<string, int> MaxConnectionsPerIpOverrides { get; init; } = new Dictionary<string, int>();

    /// <summary>Maximum connections per listener, such as "EXTERNAL:500". At the limit, new clients wait to be accepted.</summary>
    [NodeSetting("max-connections-per-listener", Note = "Kafka: listener.name.NAME.max.connections", IsCustom = true)]
    public IReadOnlyDictionary<string, int> MaxConnectionsPerListener { get; init; } = new Dictionary<string, int>();

    /// <summary>Maximum new connections per second to this node. Further connections are delayed.</summary>
    [NodeSetting("max-connection-creation-rate", Min = 1, Kafka = "max.connection.creation.rate")]
    public int MaxConnectionCreationRate { get; init; } = int.MaxValue;

    /// <summary>Maximum new connections per second per listener, such as "EXTERNAL:50".</summary>
    [NodeSetting("max-connection-creation-rate-per-listener", Note = "Kafka: listener.name.NAME.max.connection.creation.rate",
        IsCustom = true)]
    public IReadOnlyDictionary<string, int> MaxConnectionCreationRatePerListener { get; init; } = new Dictionary<string, int>();

    /// <summary>Maximum size of a fetch response, even if the request allows more. The first batch is always returned in full.</summary>
    [NodeSetting("fetch-max-bytes", Min = 1024, Kafka = "fetch.max.bytes")]
    public int FetchMaxBytes { get; init; } = 55 * 1024 * 1024;

    /// <summary>Maximum cached fetch sessions (KIP-227). Further clients fetch without a session.</summary>
    [NodeSetting("fetch-session-slots", Kafka = "max.incremental.fetch.session.cache.slots")]
    public int FetchSessionSlots { get; init; } = 1_000;

    /// <summary>
    /// Maximum partitions across all fetch sessions, at a few hundred bytes each. A session that would exceed the limit is closed, and its
    /// client fetches without a session.
    /// </summary>
    [NodeSetting("fetch-session-partitions", Note = "Kafka limits only the number of sessions")]
    public int FetchSessionPartitions { get; init; } = 500_000;

    /// <summary>Maximum partitions in a DescribeTopicPartitions response. Clients request the rest with a cursor.</summary>
    [NodeSetting("describe-partitions-max", Min = 1, Kafka = "max.request.partition.size.limit")]
    public int DescribePartitionsMax { get; init; } = 2_000;

    /// <summary>Maximum time that a request waits for the controller, even if the client's timeout is longer.</summary>
    [NodeSetting("controller-wait-max", Min = 100)]
    public int ControllerWaitMaxMs { get; init; } = 30_000;

    /// <summary>
    /// Maximum TLS handshakes computed concurrently, so that a burst of new clients cannot starve existing clients of CPU. Handshakes that
    /// are waiting for the client are not counted. 0 uses half the number of CPUs.
    /// </summary>
    [NodeSetting("tls-handshakes", Max = 65_536)]
    public int TlsHandshakes { get; init; }
}

/// <summary>The creation and deletion of topics, and their defaults.</summary>
public sealed record TopicOptions
{
    /// <summary>Whether a topic that does not exist is created when a client requests it.</summary>
    [NodeSetting("auto-create", Kafka = "auto.create.topics.enable")]
    public bool AutoCreate { get; init; } = true;

    /// <summary>Whether topics can be deleted.</summary>
    [NodeSetting("delete-enabled", Kafka = "delete.topic.enable")]
    public bool DeleteEnabled { get; init; } = true;

    /// <summary>The default number of partitions for a new topic.</summary>
    [NodeSetting("num-partitions", Min = 1, Kafka = "num.partitions")]
    public int NumPartitions { get; init; } = 1;

    /// <summary>Maximum partitions that one request can create across all its topics, so that a typo cannot exhaust the cluster.</summary>
    [NodeSetting("max-partitions-per-request", Min = 1, Note = "hard-coded to the same value in Kafka")]
    public int MaxPartitionsPerRequest { get; init; } = 10_000;

    /// <summary>The default replication factor for a new topic; at most the number of brokers.</summary>
    [NodeSetting("default-replication-factor", Min = 1, Kafka = "default.replication.factor")]
    public short DefaultReplicationFactor { get; init; } = 1;

    /// <summary>Defaults for topic settings, under their Kafka names. Brackets name the broker property that sets the default.</summary>
    /// <remarks>Contains only valid values that differ from Kafka's defaults, in each topic setting's unit.</remarks>
    [NodeSetting("defaults", Kind = SettingKind.Topic)]
    public IReadOnlyDictionary<string, string> Defaults { get; init; } = new Dictionary<string, string>();
}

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

    /// <summary>The read size when a coordinator loads a partition of __consumer_offsets. A larger batch is still read in full.</summary>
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

/// <summary>The recovery of replicas from errors.</summary>
public sealed record ReplicaOptions
{
    /// <summary>
    /// The initial backoff before a replica restarts after an internal error and recovers its log. Doubles with each restart.
    /// </summary>
    [NodeSetting("restart-pause", Min = 1, Max = 60_000)]
    public int RestartPauseMs { get; init; } = 100;

    /// <summary>Maximum backoff before a replica restarts.</summary>
    [NodeSetting("restart-max-pause", Min = 1)]
    public int RestartMaxPauseMs { get; init; } = 10_000;

    /// <summary>
    /// Maximum restarts within restart-window; 0 disables restarts. After the next error, leadership moves and the replica stays offline
    /// until the node is restarted.
    /// </summary>
    [NodeSetting("restart-limit", Max = 1_000)]
    public int RestartLimit { get; init; } = 5;

    /// <summary>The period over which errors count towards restart-limit.</summary>
    [NodeSetting("restart-window", Min = 1)]
    public int RestartWindowMs { get; init; } = 600_000;

    /// <summary>
    /// The retry interval after a transient failure to open a log (on a full disk), move a replica or report a failure to the controller.
    /// </summary>
    [NodeSetting("retry-interval", Min = 10)]
    public int RetryIntervalMs { get; init; } = 1_000;

    /// <summary>How long a repair of corrupt data waits for another replica before it tries the next replica.</summary>
    [NodeSetting("repair-timeout", Min = 10)]
    public int RepairTimeoutMs { get; init; } = 5_000;

    /// <summary>The backoff before a repair is retried when no other replica had the data.</summary>
    [NodeSetting("repair-pause", Min = 1)]
    public int RepairPauseMs { get; init; } = 30_000;
}

/// <summary>Idempotent and transactional producers.</summary>
public sealed record ProducerIdOptions
{
    /// <summary>How long a partition retains the state of an idle producer. After that, the producer is treated as new.</summary>
    [NodeSetting("id-expiration", Min = 1, Kafka = "producer.id.expiration.ms")]
    public int IdExpirationMs { get; init; } = 24 * 60 * 60 * 1000;

    /// <summary>How often partitions check for expired producer ids.</summary>
    [NodeSetting("id-expiration-check-interval", Min = 1, Kafka = "producer.id.expiration.check.interval.ms")]
    public int IdExpirationCheckIntervalMs { get; init; } = 600_000;

    /// <summary>
    /// Whether a partition leader verifies with the coordinator that the partition is part of a transaction before it accepts the first
    /// records (KIP-890). Without verification, a late record can cause a hanging transaction. Producers that let the leader add partitions
    /// are always verified.
    /// </summary>
    [NodeSetting("verify-transactions", Kafka = "transaction.partition.verification.enable")]
    public bool VerifyTransactions { get; init; } = true;

    /// <summary>
    /// The backoff before a leader retries adding a partition while the coordinator is still completing the producer's previous
    /// transaction.
    /// </summary>
    [NodeSetting("add-partitions-retry-pause", Min = 1, Kafka = "add.partitions.to.txn.retry.backoff.ms")]
    public int AddPartitionsRetryPauseMs { get; init; } = 20;

    /// <summary>How long the leader retries adding a partition before it returns a retriable error to the producer.</summary>
    [NodeSetting("add-partitions-retry-max", Kafka = "add.partitions.to.txn.retry.backoff.max.ms")]
    public int AddPartitionsRetryMaxMs { get; init; } = 100;
}

/// <summary>Transactions and their coordinators.</summary>
public sealed record TransactionOptions
{
    /// <summary>Maximum transaction timeout that a producer can request. A transaction that exceeds its timeout is aborted.</summary>
    [NodeSetting("max-timeout", Min = 1, Kafka = "transaction.max.timeout.ms")]
    public int MaxTimeoutMs { get; init; } = 900_000;

    /// <summary>How long an unused transactional id is retained.</summary>
    [NodeSetting("id-expiration", Min = 1, Kafka = "transactional.id.expiration.ms")]
    public int IdExpirationMs { get; init; } = 7 * 24 * 60 * 60 * 1000;

    /// <summary>How often the coordinator checks for expired transactional ids.</summary>
    [NodeSetting("id-expiration-check-interval", Min = 1, Kafka = "transaction.remove.expired.transaction.cleanup.interval.ms")]
    public int IdExpirationCheckIntervalMs { get; init; } = 60 * 60 * 1000;

    /// <summary>
    /// How long to wait for another node to write transaction markers or add partitions, before retrying or returning a retriable error to
    /// the client.
    /// </summary>
    [NodeSetting("node-timeout", Min = 10)]
    public int NodeTimeoutMs { get; init; } = 4_000;

    /// <summary>The read size when a coordinator loads a partition of __transaction_state. A larger batch is still read in full.</summary>
    [NodeSetting("state-load-buffer-bytes", Min = 1, Kafka = "transaction.state.log.load.buffer.size")]
    public int StateLoadBufferBytes { get; init; } = 5 * 1024 * 1024;

    /// <summary>
    /// The number of partitions of __transaction_state. It is fixed at creation because it determines each transactional id's partition.
    /// </summary>
    [NodeSetting("state-topic.num-partitions", Min = 1, Kafka = "transaction.state.log.num.partitions")]
    public int StateTopicPartitions { get; init; } = 50;

    /// <summary>The replication factor of __transaction_state; at most the number of brokers.</summary>
    [NodeSetting("state-topic.replication-factor", Min = 1, Kafka = "transaction.state.log.replication.factor",
        Note = "default 3; 1 in its sample configuration")]
    public short StateTopicReplicationFactor { get; init; } = 1;

    /// <summary>Minimum in-sync replicas of __transaction_state required for transactions to proceed.</summary>
    [NodeSetting("state-topic.min-insync-replicas", Min = 1, Max = short.MaxValue, Kafka = "transaction.state.log.min.isr",
        Note = "default 2; 1 in its sample configuration")]
    public int StateTopicMinInSyncReplicas { get; init; } = 1;

    /// <summary>The segment size of __transaction_state. Small segments are compacted sooner.</summary>
    [NodeSetting("state-topic.segment-bytes", Min = 14, Kafka = "transaction.state.log.segment.bytes")]
    public int StateTopicSegmentBytes { get; init; } = 100 * 1024 * 1024;
}

/// <summary>The data directories and their maintenance.</summary>
public sealed record StorageOptions
{
    private const string AllDirs = "*";

    /// <summary>
    /// The data directories. Relative paths start at the working directory. A new partition is placed in the directory with the fewest
    /// partitions.
    /// </summary>
    /// <remarks>The property holds absolute paths.</remarks>
    [NodeSetting("data-dirs", Kafka = "log.dirs, log.dir", Note = "default /tmp/kafka-logs", Default = """["data"]""")]
    public IReadOnlyList<string> DataDirs { get; init; } = [Path.GetFullPath("data")];

    /// <summary>
    /// Data directories that receive no new replicas while another directory is available. With *, the controller places no new replicas on
    /// this node. Existing replicas remain and can be moved. Can be changed at run time.
    /// </summary>
    [NodeSetting("cordoned-dirs", Kafka = "cordoned.log.dirs")]
    public IReadOnlyList<string> CordonedDirs { get; init; } = [];

    /// <summary>The number of partitions per directory that are recovered concurrently after a crash.</summary>
    [NodeSetting("recovery-threads-per-data-dir", Min = 1, Max = 1_024, Kafka = "num.recovery.threads.per.data.dir",
        Note = "default 1 before 4.0")]
    public int RecoveryThreadsPerDataDir { get; init; } = 2;

    /// <summary>How often the node checks for segments that exceed their retention.</summary>
    [NodeSetting("retention-check-interval", Min = 1, Kafka = "log.retention.check.interval.ms")]
    public long RetentionCheckIntervalMs { get; init; } = 300_000;

    /// <summary>How often each log's last fsynced offset is checkpointed. Recovery starts at that offset.</summary>
    [NodeSetting("recovery-point-checkpoint-interval", Min = 1, Kafka = "log.flush.offset.checkpoint.interval.ms")]
    public int RecoveryPointCheckpointIntervalMs { get; init; } = 60_000;

    /// <summary>How often log start offsets are checkpointed.</summary>
    [NodeSetting("start-offset-checkpoint-interval", Min = 1, Kafka = "log.flush.start.offset.checkpoint.interval.ms")]
    public int StartOffsetCheckpointIntervalMs { get; init; } = 60_000;

    /// <summary>How often high watermarks are checkpointed.</summary>
    [NodeSetting("high-watermark-checkpoint-interval", Min = 1, Kafka = "replica.high.watermark.checkpoint.interval.ms")]
    public long HighWatermarkCheckpointIntervalMs { get; init; } = 5_000;

    /// <summary>
    /// Minimum free space on each data directory's file system. Below it, produce requests fail with KAFKA_STORAGE_ERROR, while fetches,
    /// deletions, retention, compaction and metadata updates continue. Writes resume at 10% above the minimum. The node holds half of this
    /// space, up to 8 MiB, in a reserve file so that other programs cannot use it (docs/operations/resource-limits.md). With 0, there is no
    /// reserve and writes fail only when the disk is full.
    /// </summary>
    [NodeSetting("min-free-bytes", Note = "Kafka takes a full directory offline")]
    public long MinFreeBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// Maximum size of each directory's commit log. With flush.mode = group-commit, new records of all partitions are copied to it so that
    /// one fsync covers them all. While it is full, or with 0, each partition syncs its own files, which is equally safe but slower.
    /// </summary>
    [NodeSetting("commit-log-bytes", Max = 1024 * 1024 * 1024)]
    public int CommitLogBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// Maximum idle log files kept open; other files are reopened on demand. Capped at half of the process's file descriptor limit (ulimit
    /// -n), to leave descriptors for connections.
    /// </summary>
    [NodeSetting("max-open-files", Min = 16, Max = 1_000_000, Note = "Kafka keeps all files open")]
    public int MaxOpenFiles { get; init; } = 100_000;

    [NodeSection("cleaner")]
    public CleanerOptions Cleaner { get; init; } = new();

    [NodeSection("scrub")]
    public ScrubOptions Scrub { get; init; } = new();

    [NodeSection("mover")]
    public MoverOptions Mover { get; init; } = new();

    /// <param name="directory">One of <see cref="DataDirs"/>.</param>
    public bool IsCordoned(string directory) => CordonedDirs.Contains(AllDirs) || CordonedDirs.Any(cordoned => IsSame(cordoned, directory));

    /// <summary>Null when these directories may be cordoned, else what is in the way.</summary>
    public string? CordonProblem(IReadOnlyList<string> directories) =>
        directories.Contains(AllDirs) ? directories.Count > 1 ? $"When cordoned.log.dirs is set to {AllDirs}, it must not contain other values" : null
        : directories.Where(cordoned => !DataDirs.Any(directory => IsSame(cordoned, directory))).ToList() is { Count: > 0 } missing
            ? $"All entries in cordoned.log.dirs must be present in log.dirs or log.dir. Missing entries : {string.Join(", ", missing)}"
        : null;

    private static bool IsSame(string written, string directory) => written.Length > 0 && Path.GetFullPath(written) == directory;
}

/// <summary>Moves replicas between the data directories (AlterReplicaLogDirs).</summary>
public sealed record MoverOptions
{
    /// <summary>Maximum concurrent replica moves between data directories; 0 uses the number of directories.</summary>
    [NodeSetting("threads", Max = 1_024, Kafka = "num.replica.alter.log.dirs.threads")]
    public int Threads { get; init; }

    /// <summary>Maximum bytes per second copied by all moves together; 0 for no limit.</summary>
    [NodeSetting("max-bytes-per-second", Kafka = "replica.alter.log.dirs.io.max.bytes.per.second", Note = "dynamic only")]
    public long MaxBytesPerSecond { get; init; }
}

/// <summary>
/// The scrubber periodically verifies the batch checksums of all logs. Corrupt data is logged, counted, withheld from clients and repaired
/// from another replica.
/// </summary>
public sealed record ScrubOptions
{
    /// <summary>Whether the scrubber periodically verifies the checksums of all logs.</summary>
    [NodeSetting("enabled")]
    public bool Enabled { get; init; } = true;

    /// <summary>Maximum bytes per second that the scrubber reads; 0 for no limit.</summary>
    [NodeSetting("bytes-per-second")]
    public long BytesPerSecond { get; init; } = 10 * 1024 * 1024;

    /// <summary>
    /// The delay between scrub passes. The first pass starts ten minutes after startup, or after this interval if it is shorter.
    /// </summary>
    [NodeSetting("interval", Min = 1)]
    public int IntervalMs { get; init; } = 24 * 60 * 60 * 1000;
}

/// <summary>Compacts topics with cleanup.policy=compact, including __consumer_offsets, one log at a time and the dirtiest first.</summary>
public sealed record CleanerOptions
{
    /// <summary>Whether compaction runs. Without it, compacted topics grow indefinitely.</summary>
    [NodeSetting("enabled", Kafka = "log.cleaner.enable")]
    public bool Enabled { get; init; } = true;

    /// <summary>
    /// Maximum memory for the keys of the log being compacted, at 24 bytes per key. A log with more keys needs several passes.
    /// </summary>
    [NodeSetting("offset-map-bytes", Min = 1_024, Kafka = "log.cleaner.dedupe.buffer.size")]
    public long OffsetMapBytes { get; init; } = 128 * 1024 * 1024;

    /// <summary>Maximum bytes per second that compaction reads and writes; 0 for no limit.</summary>
    [NodeSetting("max-bytes-per-second", Kafka = "log.cleaner.io.max.bytes.per.second",
        Note = "a floating-point number, unlimited by default")]
    public long MaxBytesPerSecond { get; init; }

    /// <summary>How long to wait when no log needs compaction.</summary>
    [NodeSetting("backoff", Min = 1, Kafka = "log.cleaner.backoff.ms")]
    public int BackoffMs { get; init; } = 15_000;
}
