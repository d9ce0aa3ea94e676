using ActorBroker.Client;
using ActorBroker.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using TopicConfigs = ActorBroker.Model.Configs.TopicConfigs;

namespace ActorBroker.Testing;

/// <summary>What a cluster for tests begins with.</summary>
public sealed class TestKafkaOptions
{
    /// <summary>More than this many nodes in one process say nothing that fewer do not.</summary>
    public const int MaxBrokers = 5;

    private readonly List<NewTopic> topics = [];
    private readonly List<AclBinding> acls = [];
    private readonly Dictionary<string, string> configs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> users = new(StringComparer.Ordinal);

    /// <summary>How many nodes; each is broker and controller. From 1 to <see cref="MaxBrokers"/>.</summary>
    public int Brokers { get; set; } = 1;

    /// <summary>The racks of the nodes, in their order; nodes beyond them begin with the first again. Empty for none.</summary>
    public IReadOnlyList<string> Racks { get; set; } = [];

    /// <summary>Whether clients connect with TLS. <see cref="TestKafka.CertificatePem"/> is what they have to trust.</summary>
    public bool Tls { get; set; }

    /// <summary>Where the nodes keep their data, a directory for each; null for memory. It stays when the cluster ends, and a later one may go on with it.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>Memory for the files of all nodes, in bytes. Of no meaning with a <see cref="DataDirectory"/>.</summary>
    public long MemoryBytes { get; set; } = 1L << 40;

    /// <summary>Where the nodes' logs go; nowhere by default.</summary>
    public ILoggerFactory Loggers { get; set; } = NullLoggerFactory.Instance;

    internal IReadOnlyList<NewTopic> Topics => topics;

    internal IReadOnlyList<AclBinding> Acls => acls;

    internal IReadOnlyDictionary<string, string> Configs => configs;

    internal IReadOnlyDictionary<string, string> Users => users;

    /// <summary>Has a topic made before the first client comes.</summary>
    /// <param name="replicationFactor">-1 for as many as <c>default.replication.factor</c> says.</param>
    /// <param name="topicConfigs">By Kafka's names, such as <c>retention.ms</c>.</param>
    /// <exception cref="ArgumentException">A topic has no such setting; the message says which it may have been.</exception>
    public TestKafkaOptions Topic(string name, int partitions = 1, short replicationFactor = -1, params (string Name, string Value)[] topicConfigs)
    {
        foreach (var (config, value) in topicConfigs)
        {
            if (TopicConfigs.Find(config) is null)
            {
                throw new ArgumentException($"topics have no setting '{config}'{Nearest(config, TopicConfigs.All.Select(static known => known.Name))}", nameof(topicConfigs));
            }

            _ = value;
        }

        topics.Add(new NewTopic(name, partitions, replicationFactor) { Configs = topicConfigs.ToDictionary(static one => one.Name, string? (one) => one.Value) });
        return this;
    }

    /// <summary>Sets what Kafka has in its <c>server.properties</c>, by Kafka's names, for all nodes. Names and values are checked when the cluster starts.</summary>
    public TestKafkaOptions Config(string name, string value)
    {
        configs[name] = value;
        return this;
    }

    /// <summary>Lets nobody in but users, who log in with PLAIN or SCRAM.</summary>
    public TestKafkaOptions User(string name, string password)
    {
        users[name] = password;
        return this;
    }

    /// <summary>Gives a user a right, or denies it. From the first one on, users may do nothing else; the first user of all may do everything.</summary>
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
            throw new ArgumentException($"{nameof(Brokers)} is {Brokers}, but a cluster for tests has from 1 to {MaxBrokers}");
        }

        if (acls.Count > 0 && users.Count == 0)
        {
            throw new ArgumentException($"there are ACLs, but nobody to log in: name the users with {nameof(User)}(name, password), the one who may do everything first");
        }
    }

    internal static string Nearest(string name, IEnumerable<string> candidates) => NearestName.Find(name, candidates) is { } nearest ? $"; did you mean '{nearest}'?" : "";
}
