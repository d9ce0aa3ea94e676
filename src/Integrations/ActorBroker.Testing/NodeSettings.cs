using ActorBroker.Configuration;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Testing.Remoting;

namespace ActorBroker.Testing;

/// <summary>Turns what a test wants of its cluster into the options of each node.</summary>
internal static class NodeSettings
{
    /// <summary>Of nodes in one process, which lose no messages but may get no processor for a while.</summary>
    private const string Together = """
        akka.remote.retry-gate-closed-for = 10ms
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.cluster {
          failure-detector.acceptable-heartbeat-pause = 60s
          seed-node-timeout = 1s
          retry-unsuccessful-join-after = 200ms
          periodic-tasks-initial-delay = 10ms
          gossip-interval = 20ms
          leader-actions-interval = 10ms
        }
        """;

    /// <summary>What tests want otherwise than people: nobody waits for a first rebalance, and topics that are there for many users are small.</summary>
    private static readonly string[] Defaults =
    [
        "group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
        "audit.default-topic=false",
        "topics.deleted-retention=0",
    ];

    /// <summary>Those of all nodes alike.</summary>
    /// <exception cref="OptionsException">A name or a value is wrong; the message has all that are, and what may be meant.</exception>
    public static BrokerOptions Common(TestKafkaOptions wanted, TestCertificate? certificate)
    {
        var replicas = Math.Min(wanted.Brokers, 3);
        string[] replicated = [$"offsets.topic.replication.factor={replicas}", $"transaction.state.log.replication.factor={replicas}", $"share.coordinator.state.topic.replication.factor={replicas}"];
        var given = OptionsLoader.Load(new SettingSources
        {
            Sets = [.. Defaults, .. replicated, .. wanted.Configs.Select(static config => $"{config.Key}={config.Value}")],
            IsCompletedByCaller = true,
        });
        var loaded = MemoryDefaults.Apply(given).Options;
        var listener = new ListenerOptions
        {
            Name = Protocol(wanted) switch { SecurityProtocol.Ssl => "SSL", SecurityProtocol.SaslPlaintext => "SASL_PLAINTEXT", SecurityProtocol.SaslSsl => "SASL_SSL", _ => "PLAINTEXT" },
            Protocol = Protocol(wanted),
            Port = 0,
            Tls = certificate is null ? null : new TlsOptions { KeyStore = new CertificateStoreOptions { Certificates = certificate.Pem, Key = certificate.KeyPem }, ReloadIntervalMs = 0 },
            Sasl = wanted.Users.Count == 0 ? null : TestListener.SaslOf(wanted),
        };
        TestListener.WarnOfReplacedSettings(wanted);
        return loaded with
        {
            Listeners = [listener],
            Console = loaded.Console with
            {
                Enabled = wanted.Http,
                Tls = listener.Tls,
                HistoryMaxSeries = wanted.DataDirectory is null ? 0 : loaded.Console.HistoryMaxSeries,
            },
            FirstUsers = wanted.Users.ToDictionary(static user => user.Key, static user => new Secret(user.Value)),
            Authorizer = wanted.Acls.Count == 0 ? loaded.Authorizer : loaded.Authorizer with { Enabled = true, SuperUsers = [.. loaded.Authorizer.SuperUsers, $"User:{wanted.Users.Keys.First()}"] },
            Cluster = loaded.Cluster is { Cookie: "" } && wanted.Brokers > 1
                ? loaded.Cluster with { Cookie = Guid.NewGuid().ToString("N") }
                : loaded.Cluster,
            Azure = wanted.Amqp || wanted.EventGrid ? loaded.Azure with { Keys = WithUserKeys(loaded.Azure.Keys, wanted) } : loaded.Azure,
            Network = loaded.Network with { CheckAdvertised = false },
            Sql = wanted.DataDirectory is null && loaded.Sql.StateDir is null ? loaded.Sql with { StateInMemory = true } : loaded.Sql,
            Storage = loaded.Storage with { Scrub = loaded.Storage.Scrub with { Enabled = false } },
        };
    }

    /// <summary>Returns a key for each user, in their order, and then the other configured keys.</summary>
    private static Dictionary<string, SharedAccessKey> WithUserKeys(
        IReadOnlyDictionary<string, SharedAccessKey> configured, TestKafkaOptions wanted) =>
        wanted.Users.Keys.Union(configured.Keys, StringComparer.OrdinalIgnoreCase).ToDictionary(
            static name => name, name => configured.GetValueOrDefault(name) ?? new SharedAccessKey(name, new(Guid.NewGuid().ToString("N"))),
            StringComparer.OrdinalIgnoreCase);

    /// <summary>Those of one node.</summary>
    /// <param name="port">Where clients find it; 0 for any.</param>
    /// <param name="clusterPorts">Where the others find each node, by its place; empty for a node alone.</param>
    /// <param name="wires">The id of what connects them.</param>
    public static BrokerOptions Of(BrokerOptions common, TestKafkaOptions wanted, int index, string directory, int port, IReadOnlyList<int> clusterPorts, int wires)
    {
        var id = new NodeId(index + 1);
        var own = common with
        {
            Node = common.Node with { Id = id, Rack = wanted.Racks.Count == 0 ? common.Node.Rack : wanted.Racks[index % wanted.Racks.Count] },
            Listeners = [common.Listeners[0] with { Port = port }],
            Storage = common.Storage with { DataDirs = [directory] },
        };
        if (clusterPorts.Count == 0)
        {
            return own;
        }

        var address = new HostPort("127.0.0.1", clusterPorts[index]);
        var links = new HostPort("127.0.0.1", 0);
        return own with
        {
            AkkaHocon = $"{MemoryTransport.HoconAt(address.Port, wires, id.Value)}\n{Together}\n{common.AkkaHocon}",
            Cluster = common.Cluster with
            {
                Voters = [.. clusterPorts.Select(static (voter, place) => new VoterOptions(new NodeId(place + 1), new HostPort("127.0.0.1", voter)))],
                Listener = address,
                Advertised = address,
                Links = common.Cluster.Links with { Listener = links, Advertised = links },
                BrokerSessionTimeoutMs = 60_000,

                // A test that pauses the controller does not wait for its removal, unless it has changed the timeout.
                Membership = common.Cluster.Membership.RemovalTimeoutMs == new MembershipOptions().RemovalTimeoutMs
                    ? common.Cluster.Membership with { RemovalTimeoutMs = 0 }
                    : common.Cluster.Membership,
            },
        };
    }

    private static SecurityProtocol Protocol(TestKafkaOptions wanted) => (wanted.Tls, wanted.Users.Count > 0) switch
    {
        (true, true) => SecurityProtocol.SaslSsl,
        (true, false) => SecurityProtocol.Ssl,
        (false, true) => SecurityProtocol.SaslPlaintext,
        _ => SecurityProtocol.Plaintext,
    };
}
