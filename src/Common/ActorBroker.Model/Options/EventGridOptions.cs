namespace ActorBroker.Model.Options;

/// <summary>
/// Event Grid, for Azure's SDKs. Its keys are those of azure.keys. Every broker delivers events, also without a listener.
/// </summary>
internal sealed record EventGridOptions
{
    /// <summary>The host:port for publishing and pull delivery without TLS.</summary>
    [NodeSetting("listener")]
    public HostPort? Listener { get; init; }

    /// <summary>The host:port for publishing and pull delivery over TLS, with the settings in the tls section.</summary>
    [NodeSetting("tls-listener")]
    public HostPort? TlsListener { get; init; }

    /// <summary>
    /// The URL at which others reach a listener, such as https://events.example.com. Imports print it, and webhooks get it for a
    /// manual handshake. The default is the listener's port on the host that the node advertises to Kafka's clients.
    /// </summary>
    [NodeSetting("public-url")]
    public string? PublicUrl { get; init; }

    /// <summary>
    /// The addresses and networks, such as 10.0.0.0/8, to which no webhook is delivered. The metadata addresses of clouds are always
    /// denied.
    /// </summary>
    [NodeSetting("denied-networks")]
    public IReadOnlyList<string> DeniedNetworks { get; init; } = [];

    /// <summary>
    /// The maximum number of deliveries that one subscription has in flight. It has more than 64 only while those hang. A node's
    /// subscriptions share eight times this number.
    /// </summary>
    [NodeSetting("max-concurrent-deliveries", Min = 1, Max = 4096)]
    public int MaxConcurrentDeliveries { get; init; } = 512;
}
