using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>Service Bus and Event Hubs, for Azure's SDKs. They connect to the listeners of the amqp section.</summary>
internal sealed record AzureOptions
{
    public const int DefaultMaxMessages = 100_000_000;

    /// <summary>
    /// The shared access keys, each set as azure.keys.NAME = "KEY" or as an object with primary, secondary and rights, or all as a list
    /// of NAME:KEY. Use the same keys on every node. A key acts as the principal User:NAME. Without keys and without authentication, the
    /// key of Microsoft's emulator is accepted.
    /// </summary>
    [NodeSetting("keys", IsSecret = true, IsCustom = true)]
    public IReadOnlyDictionary<string, SharedAccessKey> Keys { get; init; } = new Dictionary<string, SharedAccessKey>();

    /// <summary>A HOCON or JSON file with further keys, which take precedence over azure.keys. Changes apply within a second.</summary>
    [NodeSetting("keys-file", IsPath = true)]
    public string? KeysFile { get; init; }

    /// <summary>Gets the keys of <see cref="KeysFile"/>.</summary>
    public IKeySource? LiveKeys { get; init; }

    public bool HasKeys => Keys.Count > 0 || LiveKeys is not null;

    /// <summary>The tier of Azure whose limits are enforced too, for tests: basic, standard or premium; or off.</summary>
    [NodeSetting("strict")]
    public AzureTier Strict { get; init; }

    /// <summary>
    /// A second host:port for the administration API and AMQP over WebSockets, over TLS with the settings in the tls section. The AMQP
    /// listeners serve both too, but the SDKs expect them on port 443.
    /// </summary>
    [NodeSetting("administration-listener")]
    public HostPort? AdministrationListener { get; init; }

    /// <summary>
    /// The number of messages at which a Service Bus entity rejects sends, including dead letters and session states. A topic also
    /// rejects them when one of its subscriptions has that many. While services.version is 0, the default is 1,000,000.
    /// </summary>
    [NodeSetting("max-messages", Min = 1, Max = 1_000_000_000)]
    public int MaxMessages { get; init; } = DefaultMaxMessages;

    /// <summary>
    /// The memory for the indexes of all Service Bus entities that a node leads. The rest is in a file in the first data directory.
    /// New messages that consumers will need can use the same amount again.
    /// </summary>
    [NodeSetting("index-memory", Min = 65_536)]
    public long IndexMemoryBytes { get; init; } = 32L << 20;

    /// <summary>Returns the keys that are valid now.</summary>
    public IEnumerable<SharedAccessKey> ListKeys() =>
        LiveKeys?.All.UnionBy(Keys.Values, static key => key.Name, StringComparer.OrdinalIgnoreCase) ?? Keys.Values;

    public SharedAccessKey? FindKey(string name) => LiveKeys?.Find(name) ?? Keys.GetValueOrDefault(name);
}

internal enum AzureTier
{
    Off,
    Basic,
    Standard,
    Premium,
}
