using ActorBroker.Client;
using ActorBroker.Configuration;
using ActorBroker.Model.Options;
using ActorBroker.Services;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using TopicConfigs = ActorBroker.Model.Configs.TopicConfigs;

namespace ActorBroker.Testing;

/// <summary>The initial configuration of a test cluster.</summary>
public sealed class TestKafkaOptions
{
    /// <summary>The maximum number of nodes in a test cluster.</summary>
    public const int MaxBrokers = 5;

    private readonly List<NewTopic> topics = [];
    private readonly List<AclBinding> acls = [];
    private readonly List<string> azureConfigs = [];
    private readonly Dictionary<string, string> configs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> users = new(StringComparer.Ordinal);

    /// <summary>
    /// Gets or sets the number of nodes, from 1 to <see cref="MaxBrokers"/>. Each node is both a broker and a
    /// controller. The default is 1.
    /// </summary>
    public int Brokers { get; set; } = 1;

    /// <summary>Gets or sets the racks, which are assigned to the nodes round-robin. The default is no racks.</summary>
    public IReadOnlyList<string> Racks { get; set; } = [];

    /// <summary>
    /// Gets or sets whether clients connect with TLS. They must trust <see cref="TestKafka.CertificatePem"/>. The
    /// default is false.
    /// </summary>
    public bool Tls { get; set; }

    /// <summary>
    /// Gets or sets whether each node serves the console and the HTTP APIs at <see cref="TestNode.HttpAddress"/>. The
    /// default is false.
    /// </summary>
    public bool Http { get; set; }

    /// <summary>
    /// Gets or sets whether each node serves RabbitMQ's clients at <see cref="TestNode.AmqpAddress"/>, its management
    /// API at <see cref="TestNode.AmqpManagementAddress"/>, and Azure's SDKs for Service Bus and Event Hubs at
    /// <see cref="TestKafka.AzureConnectionString"/>. The default is false.
    /// </summary>
    public bool Amqp { get; set; }

    /// <summary>
    /// Gets or sets whether each node serves Azure's SDKs for Event Grid at <see cref="TestNode.EventGridAddress"/>. The default is
    /// false.
    /// </summary>
    public bool EventGrid { get; set; }

    /// <summary>
    /// Gets or sets whether each node serves MQTT clients at <see cref="TestNode.MqttAddress"/> and
    /// <see cref="TestNode.MqttWebSocketAddress"/>. The default is false.
    /// </summary>
    public bool Mqtt { get; set; }

    /// <summary>
    /// Gets or sets whether each node serves STOMP clients at <see cref="TestNode.StompAddress"/> and
    /// <see cref="TestNode.StompWebSocketAddress"/>. The default is false.
    /// </summary>
    public bool Stomp { get; set; }

    /// <summary>
    /// Gets or sets the data directory, which has one subdirectory per node. It outlives the cluster, and a later
    /// cluster can reuse it. The default, null, stores data in memory.
    /// </summary>
    public string? DataDirectory { get; set; }

    /// <summary>
    /// Gets or sets the memory limit for the files of all nodes, in bytes. It does not apply if
    /// <see cref="DataDirectory"/> is set. The default is 1 TiB.
    /// </summary>
    public long MemoryBytes { get; set; } = 1L << 40;

    /// <summary>Gets or sets the logger factory for the nodes. Logs are discarded by default.</summary>
    public ILoggerFactory Loggers { get; set; } = NullLoggerFactory.Instance;

    internal Func<BrokerOptions, ServiceEntry[]> Catalog { get; set; } = ServiceCatalog.Of;

    /// <summary>Gets or sets the mechanisms that apply once the cluster has users.</summary>
    internal SaslOptions Sasl { get; set; } = new() { EnabledMechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] };

    /// <summary>Gets or sets the replacement for the store of tiered storage.</summary>
    internal IDisposable? RemoteStore { get; set; }

    /// <summary>Gets or sets whether each node has a separate wall clock, which the cluster checks as in production.</summary>
    internal bool HasMachineClocks { get; set; }

    internal TimeSpan StartTimeout { get; set; } = TimeSpan.FromSeconds(60);

    internal IReadOnlyList<NewTopic> Topics => topics;

    internal IReadOnlyList<AclBinding> Acls => acls;

    internal IReadOnlyList<string> AzureConfigs => azureConfigs;

    internal IReadOnlyDictionary<string, string> Configs => configs;

    internal IReadOnlyDictionary<string, string> Users => users;

    /// <summary>Adds a topic that is created at startup. One that is in the data directory gets these partitions and settings.</summary>
    /// <param name="replicationFactor">The replication factor; -1 uses <c>default.replication.factor</c>.</param>
    /// <param name="topicConfigs">The topic settings by Kafka name, such as <c>retention.ms</c>.</param>
    /// <exception cref="ArgumentException">
    /// A topic setting is unknown. The message suggests the closest match.
    /// </exception>
    public TestKafkaOptions Topic(string name, int partitions = 1, short replicationFactor = -1, params (string Name, string Value)[] topicConfigs)
    {
        foreach (var (config, value) in topicConfigs)
        {
            if (TopicConfigs.Find(config) is null)
            {
                throw new ArgumentException(
                    $"Unknown topic setting '{config}'{Nearest(config, TopicConfigs.All.Select(static known => known.Name))}",
                    nameof(topicConfigs));
            }

            _ = value;
        }

        topics.Add(new NewTopic(name, partitions, replicationFactor) { Configs = topicConfigs.ToDictionary(static one => one.Name, string? (one) => one.Value) });
        return this;
    }

    /// <summary>
    /// Sets a broker setting on all nodes, by its name in Kafka's <c>server.properties</c>. Names and values are
    /// validated at startup.
    /// </summary>
    public TestKafkaOptions Config(string name, string value)
    {
        configs[name] = value;
        return this;
    }

    /// <summary>
    /// Adds the <c>Config.json</c> of Microsoft's emulator for Service Bus or Event Hubs, whose entities and hubs are
    /// created at startup, or the <c>appsettings.json</c> of an Event Grid emulator. It also sets <see cref="Amqp"/> and
    /// <see cref="EventGrid"/>.
    /// </summary>
    /// <param name="path">The path of the file.</param>
    public TestKafkaOptions AzureConfig(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        azureConfigs.Add(path);
        Amqp = true;
        EventGrid = true;
        return this;
    }

    /// <summary>Adds a user, and requires all clients to authenticate with PLAIN or SCRAM.</summary>
    public TestKafkaOptions User(string name, string password)
    {
        users[name] = password;
        return this;
    }

    /// <summary>
    /// Adds an ACL and enables authorization, so that any operation without an ACL is denied. The first user is a super
    /// user.
    /// </summary>
    public TestKafkaOptions Acl(AclBinding acl)
    {
        acls.Add(acl);
        return this;
    }

    /// <exception cref="ArgumentException">No cluster can be like this.</exception>
    internal void Check()
    {
        if (Brokers is < 1 or > MaxBrokers)
        {
            throw new ArgumentException($"{nameof(Brokers)} is {Brokers}, but must be from 1 to {MaxBrokers}");
        }

        if (acls.Count > 0 && users.Count == 0)
        {
            throw new ArgumentException(
                $"ACLs require users. Add them with {nameof(User)}(name, password); the first user is the super user.");
        }
    }

    internal static string Nearest(string name, IEnumerable<string> candidates) => NearestName.Find(name, candidates) is { } nearest ? $"; did you mean '{nearest}'?" : "";
}
