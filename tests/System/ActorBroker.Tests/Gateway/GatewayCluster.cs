using System.Net;
using ActorBroker.Client;
using ActorBroker.Configuration;
using ActorBroker.Model.Services;
using ActorBroker.Node;

namespace ActorBroker.Tests.Gateway;

/// <summary>
/// Three secured nodes that all advertise the same closed port. Node 1 is the only controller. It reaches node 2 over
/// TLS, while node 3 opens plaintext tunnels. Service channels echo their input.
/// </summary>
public sealed class GatewayCluster : IAsyncLifetime, IDisposable
{
    public const string Listener = "SASL_PLAINTEXT";

    private readonly DirectoryInfo directory = Scratch.Create("gateway-");
    private readonly TestCertificates certificates = new();
    private readonly int[] ports = FreePorts.Some(7);
    private readonly BrokerNode[] nodes = new BrokerNode[3];

    /// <summary>Gets an admin client that acts as node 1.</summary>
    public KafkaAdmin Admin { get; private set; } = null!;

    public BrokerNode this[int id] => nodes[id - 1];

    public string AuditFileOf(int id) => Path.Combine(directory.FullName, $"audit-{id}.log");

    public async Task InitializeAsync()
    {
        await Task.WhenAll(StartAsync(1), StartAsync(2), StartAsync(3));
        await WhenAllAsync(static node => node.Image!.Brokers.Values.Count(static broker => !broker.Fenced) == 3);
        Admin = new KafkaAdmin(new ClientOptions
        {
            BootstrapServers = this[1].Gateway.BootstrapServers,
            Connect = new GatewayConnector(this[1].Gateway, CallerIdentity.Node).ConnectAsync,
        });
    }

    public async Task DisposeAsync()
    {
        await Admin.DisposeAsync();
        await Task.WhenAll(nodes.Select(static node => node.AbandonAsync(closesLogs: false)));
        directory.Delete(recursive: true);
    }

    public void Dispose() => certificates.Dispose();

    public Task WhenAllAsync(Func<BrokerNode, bool> condition) => Eventually.Holds(() => nodes.All(condition));

    /// <summary>Creates a topic with one partition on each node, which the user of the same name may use from one address.</summary>
    internal async Task<CallerIdentity> GrantTopicAsync(string name)
    {
        var caller = new CallerIdentity($"User:{name}", IPAddress.Parse("192.0.2.7"));
        var acl = new AclBinding(new(AclResourceType.Topic, name), caller.Principal, Client.AclOperation.All, "192.0.2.7");
        (await Admin.Acls.CreateAsync([acl]))[0].ThrowIfFailed();
        (await Admin.CreateTopicsAsync([new(name, 3, 1)]))[0].ThrowIfFailed();
        await WhenAllAsync(node => node.Image!.FindTopic(name) is not null);
        Assert.Equal(3, this[1].Image!.FindTopic(name)!.Partitions.DistinctBy(static partition => partition.Leader).Count());
        return caller;
    }

    internal KafkaProducer ProducerOf(int id, CallerIdentity caller) => new(new()
    {
        BootstrapServers = this[id].Gateway.BootstrapServers,
        Connect = new GatewayConnector(this[id].Gateway, caller).ConnectAsync,
    });

    private static async Task EchoAsync(Stream channel)
    {
        await channel.CopyToAsync(channel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await channel.DisposeAsync();
    }

    private async Task StartAsync(int id)
    {
        var options = OptionsLoader.Load(new SettingSources
        {
            DataDir = Path.Combine(directory.FullName, $"{id}"),
            Sets =
            [
                $"node.id={id}", $"process.roles=broker{(id == 1 ? ",controller" : "")}", $"controller.quorum.voters=1@127.0.0.1:{ports[1]}",
                $"cluster.listener=127.0.0.1:{ports[id]}", "cluster.links.listener=127.0.0.1:0", "cluster.cookie=gateway-tests",
                $"cluster.tls.mode={(id == 3 ? "accept" : "prefer")}", $"cluster.tls.truststore.location={certificates.RootFile}",
                $"cluster.tls.keystore.location={certificates.WriteKeyStore($"{id}.pem", certificates.Issue("CN=node"))}",
                $"listeners={Listener}://127.0.0.1:{ports[3 + id]}", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512,OAUTHBEARER",
                "sasl.plain.users=pat:plain-secret", "sasl.oauthbearer.allow-unsecured-tokens=true", "authorizer.type=standard",
                $"audit.file={AuditFileOf(id)}", "broker.session.timeout.ms=60000",
                "akka.cluster.failure-detector.acceptable-heartbeat-pause=60s",
                "akka.coordinated-shutdown.run-by-actor-system-terminate=off",
            ],
        }).Options;
        options = options with { Listeners = [options.Listeners[0] with { AdvertisedHost = "127.0.0.1", AdvertisedPort = ports[0] }] };
        nodes[id - 1] = await BrokerNode.StartAsync(options, new() { AcceptServiceChannel = static channel => _ = EchoAsync(channel) });
        await this[id].Ready.WaitAsync(Eventually.Deadline);
    }
}
