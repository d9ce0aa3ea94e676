namespace ActorBroker.Model.Options;

/// <summary>
/// The web console and its HTTP API (docs/guides/console.md). It shows the whole cluster and uses no memory until it is first opened.
/// </summary>
public sealed record ConsoleOptions
{
    /// <summary>Whether the console is enabled.</summary>
    [NodeSetting("enabled")]
    public bool Enabled { get; init; } = true;

    /// <summary>
    /// The console's host:port. An empty host means all interfaces, and port 0 any free port. If no client listener requires
    /// authentication, the console stays on loopback unless allow-remote-anonymous is set. If the port is in use, the node logs this and
    /// still starts.
    /// </summary>
    [NodeSetting("listener", IsCustom = true)]
    public HostPort Listener { get; init; } = new("127.0.0.1", 8080);

    /// <summary>
    /// Whether a console without a login may listen beyond loopback. Anyone who can reach its port then has full access. Intended for a
    /// container whose port is published on the host's loopback only.
    /// </summary>
    [NodeSetting("allow-remote-anonymous")]
    public bool AllowRemoteAnonymous { get; init; }

    /// <summary>
    /// The client listener whose authentication settings apply to the console and the other HTTP APIs. null prefers a listener with
    /// authentication and, among several, a listener without TLS.
    /// </summary>
    [NodeSetting("client-listener")]
    public string? ClientListener { get; init; }

    /// <summary>Its certificates; null for plain text.</summary>
    [NodeSettingPart("tls", "Whether the console and the other HTTP APIs use HTTPS, with the settings in the tls section. With "
        + "tls.client-auth, a client certificate authenticates the caller.", Kind = SettingKind.Boolean)]
    public TlsOptions? Tls { get; init; }

    /// <summary>
    /// Host names allowed in requests, in addition to IP addresses, localhost, and the machine's and the node's advertised names. Other
    /// names are rejected to prevent DNS rebinding.
    /// </summary>
    [NodeSetting("hosts")]
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>Whether the console, and every other API on its port, rejects all changes.</summary>
    [NodeSetting("read-only")]
    public bool ReadOnly { get; init; }

    /// <summary>Maximum concurrent login sessions.</summary>
    [NodeSetting("max-sessions", Min = 1, Max = 10_000)]
    public int MaxSessions { get; init; } = 100;

    /// <summary>Maximum lifetime of a login session.</summary>
    [NodeSetting("session-max", Min = 60_000, Max = 7 * 86_400_000)]
    public long SessionMaxMs { get; init; } = 12 * 60 * 60 * 1000;

    /// <summary>The idle time after which a login session expires.</summary>
    [NodeSetting("session-idle", Min = 10_000, Max = 7 * 86_400_000)]
    public long SessionIdleMs { get; init; } = 60 * 60 * 1000;

    /// <summary>
    /// Maximum time series in the history; 0 disables it. The node records the rates and sizes of the topics that it leads (four series
    /// each) and the lag of the groups that it coordinates (one each). It retains 24 hours at 10-second resolution and 30 days at 5-minute
    /// resolution. Each series uses 70 kB in the first data directory.
    /// </summary>
    [NodeSetting("history-max-series", Max = 100_000)]
    public int HistoryMaxSeries { get; init; } = 2_000;

    /// <summary>
    /// Maximum recent writers and readers that the node tracks for the flow and topic pages; 0 disables tracking. A client counts once for
    /// each topic and direction. At the limit, the least recent are dropped, and the pages say so.
    /// </summary>
    [NodeSetting("max-topic-clients", Max = 100_000)]
    public int MaxTopicClients { get; init; } = 10_000;

    /// <summary>
    /// Whether client metrics (KIP-714) are collected for the console. Clients push only the metrics selected by a subscription
    /// (kafka-client-metrics).
    /// </summary>
    [NodeSetting("client-metrics", Note = "Kafka needs a plug-in")]
    public bool ClientMetrics { get; init; }

    /// <summary>
    /// Record fields to hide from all console users and filters, as topic:field, such as <c>"payments*:value.card.number"</c>. A trailing *
    /// matches a topic prefix. The field is key, value, headers.name or a JSON path within them. If a rule has a path and the data is not
    /// JSON, all of the data is hidden.
    /// </summary>
    [NodeSetting("masking", IsCustom = true)]
    public IReadOnlyList<MaskingRule> Masking { get; init; } = [];

    /// <summary>
    /// The URL of a schema registry, such as <c>http://host:8081</c>, for decoding Avro and Protobuf values that carry a schema id; null
    /// for the built-in registry.
    /// </summary>
    [NodeSetting("schema-registry", IsSecret = true, IsCustom = true)]
    public Uri? SchemaRegistry { get; init; }

    [NodeSection("oidc")]
    internal OidcOptions Oidc { get; init; } = new();

    /// <summary>Returns the listener's mechanisms whose credentials a user can type or paste. That excludes Kerberos.</summary>
    internal static string[] LoginMechanismsOf(ListenerOptions listener) =>
        [.. listener.Sasl?.EnabledMechanisms.Intersect(["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"]) ?? []];

    /// <summary>Returns the listener that <see cref="ClientListener"/> selects.</summary>
    internal ListenerOptions SelectListener(IReadOnlyList<ListenerOptions> listeners) => listeners is [var only] ? only
        : listeners.FirstOrDefault(listener => listener.Name == ClientListener)
            ?? listeners.OrderByDescending(static listener => LoginMechanismsOf(listener).Length > 0)
                .ThenBy(static listener => listener.Tls is not null).First();
}
