using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>Three nodes with TLS, SCRAM, ACLs, a cookie and every listener, and a single node that is the source of their link.</summary>
internal sealed class SecuredCluster : ISite
{
    /// <summary>The workloads' user, whose permissions come from ACLs.</summary>
    public const string User = "app";

    public const string Password = "password-of-the-drill";

    private const int KafkaPort = 9092;
    private const int SessionTimeoutMs = 6_000;

    private readonly string work;
    private readonly Dictionary<int, ServiceClient> clients;
    private readonly Credentials outsider;

    /// <param name="config">The release's <c>secure.conf</c>, which the nodes retain through the upgrade.</param>
    public SecuredCluster(string work, string config)
    {
        this.work = work;
        Nodes = new Nodes(Path.Combine(work, "cluster"), 3, KafkaPort, config)
        {
            Host = BridgeNetwork.NodeAddress,
            NetworkNamespace = BridgeNetwork.NodeNamespace,
            Operator = Credentials.Scram(work, "admin", Password),
        };
        Source = new Nodes(Path.Combine(work, "source"), 1, KafkaPort) { Host = BridgeNetwork.ClientAddress };
        Network = new BridgeNetwork(Nodes);
        outsider = Credentials.Scram(work, "outsider", Password);
        var user = Credentials.Scram(work, User, Password);
        clients = Nodes.Ids.ToDictionary(static id => id, id => new ServiceClient(Nodes, id, user));
    }

    public Nodes Nodes { get; }

    public Nodes Source { get; }

    public BridgeNetwork Network { get; }

    public ServiceClient Client => ClientOf(1);

    /// <summary>Gets the directory whose files connectors may use.</summary>
    public string Files => Folder("files");

    /// <summary>Gets the properties of the workloads' Kafka clients, which abandon an unresponsive node sooner than by default.</summary>
    public Dictionary<string, string> ClientProperties => new()
    {
        ["bootstrap.servers"] = Nodes.Bootstrap,
        ["security.protocol"] = "SASL_SSL",
        ["sasl.mechanism"] = "SCRAM-SHA-512",
        ["sasl.username"] = User,
        ["sasl.password"] = Password,
        ["request.timeout.ms"] = "3000",
        ["socket.connection.setup.timeout.ms"] = "3000",
    };

    public ServiceClient ClientOf(int id) => clients[id];

    public string AzureConnectionOf(int id) =>
        $"Endpoint=sb://{Nodes.HostOf(id)}:5671;SharedAccessKeyName={User};SharedAccessKey={Password}";

    public async Task StartAsync(string program)
    {
        Network.Create();
        var certificates = Folder("certificates");
        var hosts = string.Join(',', Nodes.Ids.Select(Nodes.HostOf));
        CommandLine.Execute(program, "certificates", "create", "--out", certificates, "--ca-name", "Drill", "--nodes", hosts);
        await Task.WhenAll(Source.StartAsync(program, "console.enabled=false"), Nodes.StartAsync(program, SettingsOf(certificates)));

        await using var admin = Nodes.CreateAdmin();
        AclResourceType[] types = [AclResourceType.Topic, AclResourceType.Group, AclResourceType.TransactionalId];
        AclBinding[] acls =
        [
            .. types.Select(static type => new AclBinding(new(type, "*", AclPatternType.Literal), $"User:{User}", AclOperation.All)),
            new(AclResource.Cluster, $"User:{User}", AclOperation.AlterConfigs),
        ];
        foreach (var result in await admin.Acls.CreateAsync(acls))
        {
            result.ThrowIfFailed();
        }

        foreach (var client in clients.Values)
        {
            await Nodes.Await("the ACLs apply", async () => !await client.IsForbiddenAsync("/connect/connectors"));
        }
    }

    public async Task<int> FindControllerAsync()
    {
        await using var admin = Nodes.CreateAdmin();
        var controller = -1;
        await Nodes.Await("a controller is active", async () =>
        {
            controller = (await admin.DescribeQuorumAsync()).LeaderId;
            return controller > 0;
        });
        return controller;
    }

    public async Task AwaitHealthyAsync(IReadOnlyList<int> ids)
    {
        await AwaitMembersAsync(ids);
        await Task.WhenAll(ids.Select(AwaitDenialAsync));
    }

    /// <summary>Waits until exactly these nodes are active brokers, and their replicas are all in sync.</summary>
    private async Task AwaitMembersAsync(IReadOnlyList<int> ids)
    {
        var properties = ClientProperties;
        properties["bootstrap.servers"] = Nodes.Bootstrap.Split(',')[ids[0] - 1];
        properties["sasl.username"] = "admin";
        await using var admin = new KafkaAdmin(ClientOptions.FromProperties(properties));
        await Nodes.Await($"the in-sync replicas are those of nodes {string.Join(", ", ids)}", async () =>
            (await admin.ListTopicsAsync(includeInternal: true)).SelectMany(static topic => topic.Partitions)
                .All(partition => partition.Isr.Order().SequenceEqual(ids)));
    }

    /// <summary>Waits until a node denies a request of a user without ACLs.</summary>
    private async Task AwaitDenialAsync(int id)
    {
        using var client = new ServiceClient(Nodes, id, outsider);
        await Nodes.Await($"node {id} enforces ACLs", () => client.IsForbiddenAsync("/rest/topics/rest/partitions/0/records?offset=0"));
    }

    /// <summary>Shortens the time for which a killed member of a group retains its partitions.</summary>
    private static string[] SessionSettingsOf(string section) =>
    [
        $"{section}.min-session-timeout={SessionTimeoutMs}ms", $"{section}.session-timeout={SessionTimeoutMs}ms",
        $"{section}.min-heartbeat-interval=1s", $"{section}.heartbeat-interval=1s",
    ];

    private string[] SettingsOf(string certificates)
    {
        const string host = BridgeNetwork.NodeAddress;
        return
        [
            $"listeners=SASL_SSL://{host}:{{port}}", $"console.listener={host}:{{port+300}}", "console.tls=true",
            $"amqp.tls-listener={host}:5671", $"mqtt.tls-listener={host}:8883", $"stomp.tls-listener={host}:{StompWorkload.Port}",
            $"tls.keystore.location={certificates}/{host}.pem", $"cluster.tls.keystore.location={certificates}/{host}.pem",
            $"cluster.tls.truststore.location={certificates}/ca.pem",
            $"first-users=admin:{Password},{User}:{Password},outsider:{Password}", $"azure.keys.{User}={Password}",
            "default.replication.factor=3", "min.insync.replicas=2", "auto.create.topics.enable=false",
            "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3", "share.coordinator.state.topic.num.partitions=3",
            $"tiering.store={Folder("remote")}", "tiering.task-interval=500ms", "log.retention.check.interval.ms=500",
            $"connect.allowed-paths={Files}", "connect.offset-partitions=1", "connect.status-partitions=1",
            .. SessionSettingsOf("groups.consumer"), .. SessionSettingsOf("groups.streams"), .. SessionSettingsOf("share-groups"),
            "groups.streams.initial-rebalance-delay=0", "share-groups.record-lock-duration=15s",
        ];
    }

    private string Folder(string name) => Directory.CreateDirectory(Path.Combine(work, name)).FullName;
}
