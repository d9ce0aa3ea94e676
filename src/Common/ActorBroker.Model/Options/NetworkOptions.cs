using System.Net;

namespace ActorBroker.Model.Options;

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

    /// <summary>Gets whether each client is told the address by which it arrived, as in an unconfigured container.</summary>
    internal bool AdvertisesRoute { get; init; }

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
    /// (docs/operations/tuning.md). A slow consumer can then occupy up to the OS limit (net.ipv4.tcp_wmem on Linux, 4 MiB by default).
    /// Records sent from files share page cache memory, except with TLS, which copies them. Set a size to cap the buffer.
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

    /// <summary>
    /// How long a client's failure is remembered. Doctor and the metrics report a client that has failed three times, without a longer
    /// pause than this. 0 turns the tracking off.
    /// </summary>
    [NodeSetting("failing-client-window")]
    public int FailingClientWindowMs { get; init; } = 300_000;

    /// <summary>
    /// The addresses or networks of load balancers, such as 10.0.0.0/24. Their connections must start with a PROXY protocol header of
    /// version 1 or 2, whose address then counts for ACLs, limits and logs.
    /// </summary>
    [NodeSetting("proxy-protocol-sources")]
    internal IReadOnlyList<string> ProxySources { get; init; } = [];

    /// <summary>The ports on which proxy-protocol-sources applies; empty for all Kafka, HTTP, AMQP and MQTT ports.</summary>
    [NodeSetting("proxy-protocol-ports")]
    internal IReadOnlyList<string> ProxyPorts { get; init; } = [];

    /// <summary>Parses an item of <see cref="ProxySources"/>; null if it is invalid.</summary>
    internal static IPNetwork? ParseSource(string text) => IPNetwork.TryParse(text, out var network) ? network
        : IPAddress.TryParse(text, out var address) ? new IPNetwork(address, 8 * address.GetAddressBytes().Length)
        : null;
}

/// <summary>
/// Limits on clients. At a limit, the broker first stops reading and then rejects requests with an error that names the limit.
/// </summary>
public sealed record LimitOptions
{
    /// <summary>
    /// The memory that the node and its child processes may use; 0 for the limit of the container or machine. A small node lowers the
    /// defaults of the other memory settings (docs/operations/resource-limits.md). Set it if the node shares its machine.
    /// </summary>
    [NodeSetting("memory", Max = 1L << 50)]
    public long MemoryBytes { get; init; }

    /// <summary>Gets a bit for each <see cref="Budgets.MemoryUse"/> whose explicit setting exceeds its derived default.</summary>
    internal int ExemptMemoryUses { get; init; }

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
    /// are waiting for the client are not counted. Kafka's listeners share one such limit, and the other protocols another. 0 uses half
    /// the number of CPUs.
    /// </summary>
    [NodeSetting("tls-handshakes", Max = 65_536)]
    public int TlsHandshakes { get; init; }
}
