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

    /// <summary>
    /// The min.insync.replicas that a new cluster stores as its default for all brokers. It has no effect once the cluster has had a
    /// broker, so it does not change existing topics. A node's own min.insync.replicas above 1 replaces it. If neither is set, a new
    /// cluster of three brokers stores 2, unless default.replication.factor is set below 3.
    /// </summary>
    [NodeSetting("first-min-insync-replicas", Min = 1)]
    public int FirstMinInSyncReplicas { get; init; } = 1;

    internal ReplicationChoices ReplicationChoices { get; init; }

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

    [NodeSection("encryption")]
    internal EncryptionOptions Encryption { get; init; } = new();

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

    [NodeSection("queues")]
    internal QueueServiceOptions Queues { get; init; } = new();

    [NodeSection("amqp")]
    internal AmqpOptions Amqp { get; init; } = new();

    [NodeSection("azure")]
    internal AzureOptions Azure { get; init; } = new();

    [NodeSection("mqtt")]
    internal MqttOptions Mqtt { get; init; } = new();

    [NodeSection("event-grid")]
    internal EventGridOptions EventGrid { get; init; } = new();

    [NodeSection("stomp")]
    internal StompOptions Stomp { get; init; } = new();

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

    [NodeSection("backup")]
    internal BackupOptions Backup { get; init; } = new();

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

    /// <summary>
    /// Gets the <c>akka</c> section of a cluster's built-in defaults. It is null where none of those defaults apply: on a standalone
    /// node, and in options that a program has built itself, as the test broker does.
    /// </summary>
    internal string? ClusterAkkaHocon { get; init; }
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
