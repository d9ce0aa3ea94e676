using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>Service Bus and Event Hubs, for Azure's SDKs. They connect to the listeners of the amqp section.</summary>
internal sealed record AzureOptions
{
    /// <summary>
    /// The shared access keys, each set as azure.keys.NAME = "KEY", or all as a list of NAME:KEY. Use the same keys on every node. A key
    /// acts as the principal User:NAME. Without keys and without authentication, the key of Microsoft's emulator is accepted.
    /// </summary>
    [NodeSetting("keys", IsSecret = true, IsCustom = true)]
    public IReadOnlyDictionary<string, Secret> Keys { get; init; } = new Dictionary<string, Secret>();

    /// <summary>
    /// A second host:port for the administration API, over TLS with the settings in the tls section. The AMQP listeners serve that API
    /// too, but some SDKs always call it on port 443.
    /// </summary>
    [NodeSetting("administration-listener")]
    public HostPort? AdministrationListener { get; init; }

    /// <summary>
    /// The number of messages at which a Service Bus entity rejects sends, including dead letters and session states. Each uses about
    /// 300 bytes of memory. It also limits the message ids that an entity remembers for duplicate detection.
    /// </summary>
    [NodeSetting("max-messages", Min = 1, Max = 10_000_000)]
    public int MaxMessages { get; init; } = 1_000_000;
}
