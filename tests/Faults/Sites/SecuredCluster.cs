using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>Nodes with TLS, SCRAM, ACLs, a cookie and every listener, and a single node that is the source of their link.</summary>
/// <param name="config">The release's <c>secure.conf</c>, which the nodes retain through an upgrade.</param>
/// <param name="settings">Further settings of the nodes.</param>
internal class SecuredCluster(string work, string config, string host, int count, string[] settings)
    : ProcessCluster(work, config, Credentials.Scram(work, "admin", Password), Credentials.Scram(work, User, Password), host, count)
{
    /// <summary>The workloads' user, whose permissions come from ACLs.</summary>
    public const string User = "app";

    public const string Password = "password-of-the-drill";

    private const int SessionTimeoutMs = 6_000;

    private readonly string work = work;
    private readonly Credentials outsider = Credentials.Scram(work, "outsider", Password);

    public SecuredCluster(string work, string config, params string[] settings)
        : this(work, config, BridgeNetwork.NodeAddress, 3, settings)
    {
    }

    public Nodes Source { get; } = new(Path.Combine(work, "source"), 1, KafkaPort) { Host = BridgeNetwork.ClientAddress };

    /// <summary>Gets the directory whose files connectors may use.</summary>
    public string Files => Folder("files");

    public override Dictionary<string, string> ClientProperties => new(base.ClientProperties)
    {
        ["security.protocol"] = "SASL_SSL",
        ["sasl.mechanism"] = "SCRAM-SHA-512",
        ["sasl.username"] = User,
        ["sasl.password"] = Password,
    };

    [Site("secured")]
    public static ISite Create(Run run) => new SecuredCluster(run.Work, run.SecureConfig);

    public string AzureConnectionOf(int id) =>
        $"Endpoint=sb://{Nodes.HostOf(id)}:5671;SharedAccessKeyName={User};SharedAccessKey={Password}";

    public override async Task StartAsync(string program)
    {
        CreateNetwork();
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

        foreach (var client in Nodes.Ids.Select(ClientOf))
        {
            await Nodes.Await("the ACLs apply", async () => !await client.IsForbiddenAsync("/connect/connectors"));
        }
    }

    public override async Task AwaitHealthyAsync(IReadOnlyList<int> ids)
    {
        await base.AwaitHealthyAsync(ids);
        await Task.WhenAll(ids.Select(AwaitDenialAsync));
    }

    protected virtual void CreateNetwork() => Network.Create();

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
        var host = Nodes.Host;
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
            "groups.streams.initial-rebalance-delay=0", "share-groups.record-lock-duration=15s", .. settings,
        ];
    }

    private string Folder(string name) => Directory.CreateDirectory(Path.Combine(work, name)).FullName;
}
