namespace ActorBroker.Model.Options;

/// <summary>AMQP 0-9-1 for RabbitMQ's clients, and AMQP 1.0 for Azure's SDKs. It is off until a listener is set.</summary>
internal sealed record AmqpOptions
{
    /// <summary>The host:port for both versions of AMQP without TLS. The usual port is 5672.</summary>
    [NodeSetting("listener")]
    public HostPort? Listener { get; init; }

    /// <summary>The host:port for AMQP over TLS, with the settings in the tls section. The usual port is 5671.</summary>
    [NodeSetting("tls-listener")]
    public HostPort? TlsListener { get; init; }

    /// <summary>Gets the certificates of <see cref="TlsListener"/>.</summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>
    /// A dedicated host:port for RabbitMQ's management API, which the console's port serves under /rabbitmq. RabbitMQ uses port 15672.
    /// </summary>
    [NodeSetting("management-listener")]
    public HostPort? ManagementListener { get; init; }

    /// <summary>The origins of the web pages that may use AMQP 1.0 over WebSockets, such as https://example.com, or * for all.</summary>
    [NodeSetting("websocket-origins")]
    public IReadOnlyList<string> WebSocketOrigins { get; init; } = [];

    /// <summary>The maximum number of AMQP connections to a node.</summary>
    [NodeSetting("max-connections", Min = 1)]
    public int MaxConnections { get; init; } = 20_000;

    /// <summary>The maximum number of channels of a connection, or of its sessions in AMQP 1.0.</summary>
    [NodeSetting("max-channels", Min = 1, Max = 65_535)]
    public int MaxChannels { get; init; } = 2047;

    /// <summary>The maximum number of consumers of a connection, or of its links in AMQP 1.0.</summary>
    [NodeSetting("max-consumers", Min = 1)]
    public int MaxConsumers { get; init; } = 20_000;

    /// <summary>The maximum size of a frame, which also limits a message's headers.</summary>
    [NodeSetting("max-frame-size", Min = 4096, Max = 1 << 19)]
    public int MaxFrameBytes { get; init; } = 131_072;

    /// <summary>The size of a connection's messages that are not yet stored, at which the node stops reading from it.</summary>
    [NodeSetting("max-unconfirmed-size", Min = 1024)]
    public int MaxUnconfirmedBytes { get; init; } = 8 << 20;

    /// <summary>The heartbeat timeout that is proposed to clients; 0 for none.</summary>
    [NodeSetting("heartbeat", Max = 65_535_000)]
    public int HeartbeatMs { get; init; } = 60_000;

    /// <summary>The time after which an unacknowledged delivery closes its AMQP 0-9-1 channel; 0 for no limit.</summary>
    [NodeSetting("consumer-timeout")]
    public long ConsumerTimeoutMs { get; init; } = 1_800_000;

    /// <summary>
    /// Whether the prefetch of the client py-amqp limits its channel instead of each consumer, which Celery expects. On a queue that
    /// release 0.5.0 has created, that applies only to consumers of Celery's tasks.
    /// </summary>
    [NodeSetting("share-py-amqp-prefetch")]
    public bool SharePyAmqpPrefetch { get; init; } = true;
}
