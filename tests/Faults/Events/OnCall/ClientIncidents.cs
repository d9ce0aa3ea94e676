using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>Ordinary faults of applications. Where the advice has a command, the harness runs it as it is printed.</summary>
internal static class ClientIncidents
{
    private const string Alert = "ClientsFailing";

    [Event("keys-are-missing")]
    public static Task OmitKeysAsync(Run run, WatchedCluster cluster)
    {
        cluster.Command("topics", "create", "syslog", "--config", "cleanup.policy=compact");
        return new Incident("keys are missing, with acks=0", Alert, "^client shipper .*topic syslog rejects.*key", "^Correct")
            .RunClientAsync(run, () => ProduceAsync(cluster, "syslog", ("acks", "0"), ("enable.idempotence", "false")));
    }

    [Event("records-are-too-large")]
    public static Task SendLargeAsync(Run run, WatchedCluster cluster)
    {
        cluster.Command("topics", "create", "images", "--config", "max.message.bytes=100");
        return new Incident("records are too large", Alert, "^client shipper .*topic images rejects with MessageTooLarge", "configs alter")
            .RunClientAsync(run, () => ProduceAsync(cluster, "images"), advice => Follow(cluster, advice.Replace("BYTES", "100000")));
    }

    [Event("topic-is-missing")]
    public static Task MisspellTopicAsync(Run run, WatchedCluster cluster) =>
        new Incident("a topic was never created", Alert, "^client shipper .*topic invoices, which does not exist", "topics create")
            .RunClientAsync(run, () => ProduceAsync(cluster, "invoices"), advice => Follow(cluster, advice));

    [Event("acl-is-missing")]
    public static Task OmitAclAsync(Run run, WatchedCluster cluster)
    {
        cluster.Command("topics", "create", "payroll");
        cluster.Command("acls", "add", "--allow-principal", $"User:{WatchedCluster.User}", "--operation", "Describe", "--topic", "payroll");
        return new Incident("an ACL is missing", Alert, "^client shipper of User:app .*denied Write on Topic payroll", "acls.*add")
            .RunClientAsync(
                run, () => ProduceAsync(cluster, "payroll", [.. Login(cluster, WatchedCluster.Password), ("enable.idempotence", "false")]),
                advice => Follow(cluster, advice));
    }

    [Event("password-is-old")]
    public static Task UseOldPasswordAsync(Run run, WatchedCluster cluster) =>
        new Incident("a client has an old password", Alert, $"at {BridgeNetwork.ClientAddress} fails to authenticate", "credentials")
            .RunClientAsync(run, () => ProduceAsync(cluster, "payroll", Login(cluster, "an-old-password")));

    [Event("login-is-missing")]
    public static Task OmitLoginAsync(Run run, WatchedCluster cluster) =>
        new Incident("a client does not use SASL", Alert, "disconnected from SASL_PLAINTEXT: .*does not use SASL", "security.protocol")
            .RunClientAsync(run, () => ProduceAsync(cluster, "payroll", Server(cluster, WatchedCluster.SaslPort)));

    [Event("tls-is-missing")]
    public static Task OmitTlsAsync(Run run, WatchedCluster cluster) =>
        new Incident("a client does not use TLS", Alert, "fails the TLS handshake on SSL: .*plaintext", "security.protocol")
            .RunClientAsync(run, () => ProduceAsync(cluster, "payroll", Server(cluster, WatchedCluster.TlsPort)));

    [Event("session-is-too-short")]
    public static Task ShortenSessionAsync(Run run, WatchedCluster cluster)
    {
        cluster.Command("topics", "create", "clicks");
        return new Incident("a session timeout is too short", Alert, "JoinGroup .*InvalidSessionTimeout", "session.timeout.ms")
            .RunClientAsync(run, async () =>
            {
                (string, string)[] changes =
                    [("group.id", "hasty"), ("group.protocol", "classic"), ("session.timeout.ms", "900"), ("heartbeat.interval.ms", "100")];
                await using var consumer = new KafkaConsumer(ConsumerOptions.FromProperties(PropertiesOf(cluster, changes)));
                await consumer.SubscribeAsync("clicks");
                await consumer.ConsumeAsync(TimeSpan.FromSeconds(1));
            });
    }

    [Event("connector-fails")]
    public static Task BreakConnectorAsync(Run run, WatchedCluster cluster)
    {
        var directory = Path.Combine(run.Work, "archive");
        cluster.Command("topics", "create", "archived");
        return new Incident("a sink's directory is missing", "ConnectorTasksFailed", "connector archive has failed", "connectors restart")
            .RunAsync(run, () => Connectors(
                "create", "archive", "--config", "connector.class=FileStreamSink", "--config", "topics=archived",
                "--config", $"file={directory}/out.txt"), () =>
            {
                Directory.CreateDirectory(directory);
                Connectors("restart", "archive", "--only-failed");
            });

        // The console listens on the node's loopback.
        void Connectors(params string[] arguments) => CommandLine.Execute(
            "nsenter",
            [
                "--net=/run/netns/node-1", run.Program, "connectors", .. arguments, "-b", $"{cluster.Nodes.EndPointOf(1)}",
                "--connect-url", "http://127.0.0.1:8080/connect",
            ]);
    }

    /// <summary>Runs the command with which the advice ends.</summary>
    public static void Follow(WatchedCluster cluster, string advice)
    {
        const string Program = "actorbroker ";
        var start = advice.LastIndexOf(Program, StringComparison.Ordinal);
        var command = start < 0 ? throw new TimeoutException("no finding has a command") : advice[(start + Program.Length)..];
        cluster.Command(Array.ConvertAll(command.Split(' '), static word => word.Trim('\'')));
    }

    private static (string, string) Server(WatchedCluster cluster, int port) => ("bootstrap.servers", $"{cluster.Nodes.HostOf(1)}:{port}");

    private static (string, string)[] Login(WatchedCluster cluster, string password) =>
    [
        Server(cluster, WatchedCluster.SaslPort), ("security.protocol", "SASL_PLAINTEXT"), ("sasl.mechanism", "SCRAM-SHA-512"),
        ("sasl.username", WatchedCluster.User), ("sasl.password", password),
    ];

    private static Dictionary<string, string> PropertiesOf(WatchedCluster cluster, (string Name, string Value)[] changes)
    {
        var properties = new Dictionary<string, string> { ["bootstrap.servers"] = cluster.Nodes.Bootstrap, ["client.id"] = "shipper" };
        Array.ForEach(changes, change => properties[change.Name] = change.Value);
        return properties;
    }

    private static async Task ProduceAsync(WatchedCluster cluster, string topic, params (string, string)[] changes)
    {
        var properties = PropertiesOf(cluster, [.. changes, ("max.block.ms", "1000")]);
        await using var producer = new KafkaProducer(ProducerOptions.FromProperties(properties));
        await producer.ProduceAsync(new ProducerRecord(topic, null, new string('x', 200)));
    }
}
