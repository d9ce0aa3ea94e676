using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Testing;
using ActorBroker.Tests.Cli;
using ActorBroker.Tests.Cluster;
using ActorBroker.Tests.Hosting;

namespace ActorBroker.Tests.Diagnosis;

/// <summary>The findings of <c>doctor</c> that come from the nodes' own reports.</summary>
[Trait("Category", "Slow")]
public sealed class NodeReportTests : IDisposable
{
    private readonly DirectoryInfo folder = Scratch.Create("reports-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task A_full_disk_is_one_problem_in_the_command_and_in_the_console()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders").Http = true);
        Assert.Empty(await FindAsync(kafka.BootstrapServers));

        kafka.Nodes[0].IsDiskFull = true;

        var finding = Assert.Single(await FindAsync(kafka.BootstrapServers));
        Assert.Matches("^the disk of .* on broker 1 is full, so it rejects writes", finding);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = kafka.Nodes[0].HttpAddress };
        var overview = JsonNode.Parse(await http.GetStringAsync(new Uri("/api/v1/overview", UriKind.Relative)))!;
        Assert.Equal(("critical", "/nodes/1"), ($"{overview["level"]}", $"{Assert.Single(overview["problems"]!.AsArray())!["link"]}"));
    }

    [Fact]
    public async Task A_slow_cluster_whose_nodes_all_respond_is_not_an_outage()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders"));
        Fault[] delays =
        [
            kafka.Faults.Delay(Protocol.ApiKey.DescribeCluster, TimeSpan.FromSeconds(4.5)),
            kafka.Faults.Delay(Protocol.ApiKey.DescribeLogDirs, TimeSpan.FromSeconds(4)),
        ];

        Assert.Empty(await FindAsync(kafka.BootstrapServers));
        Assert.All(delays, static delay => Assert.True(delay.HasFired, $"{delay}"));
    }

    [Fact]
    public async Task A_producer_that_times_out_on_a_full_disk_reports_the_cause()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders"));
        kafka.Nodes[0].IsDiskFull = true;

        // The backoff outlasts the delivery timeout, so the batch expires while it waits for its retry.
        await using var producer = new KafkaProducer(new ProducerOptions
        {
            BootstrapServers = kafka.BootstrapServers,
            DeliveryTimeoutMs = 3_000,
            RequestTimeoutMs = 2_900,
            RetryBackoffMs = 9_000,
            RetryBackoffMaxMs = 9_000,
            EnableIdempotence = false,
        });
        var error = await Assert.ThrowsAnyAsync<KafkaException>(async () => await producer.ProduceAsync(new("orders", null, "x")));

        Assert.Contains("is full", error.Message);
    }

    [Fact]
    public async Task Records_that_are_rejected_without_an_acknowledgement_are_named_in_the_log_and_by_the_doctor()
    {
        await using var node = new LoggedNode();
        node.Start();
        await node.AwaitAnswer();
        await CommandRun.Of("topics", "create", "syslog", "--config", "cleanup.policy=compact", "-b", $"{node.Address}");
        await using var producer = new KafkaProducer(new ProducerOptions
        {
            BootstrapServers = $"{node.Address}",
            ClientId = "shipper",
            Acks = Acks.None,
            EnableIdempotence = false,
        });

        await producer.ProduceAsync(new ProducerRecord("syslog", null, "a line"));

        await node.Says("client shipper at 127.0.0.1", "syslog", "InvalidRecord");
        Assert.Contains(
            await FindAsync($"{node.Address}"),
            static finding => finding.StartsWith("client shipper at 127.0.0.1 sends records that topic syslog"));
    }

    [Fact]
    public async Task A_denied_client_is_named_until_the_suggested_command_has_run()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.User("admin", "a").User("app", "b").Topic("payroll")
            .User("viewer", "c").Acl(new AclBinding(AclResource.Cluster, "User:viewer", AclOperation.DescribeConfigs))
            .Acl(new AclBinding(new AclResource(AclResourceType.Topic, "payroll"), "User:app", AclOperation.Describe)));
        await using var producer = new KafkaProducer(new ProducerOptions
        {
            BootstrapServers = kafka.BootstrapServers,
            Security = kafka.SecurityOf("app"),
            EnableIdempotence = false,
        });
        for (var attempt = 0; attempt < 3; attempt++)
        {
            await Assert.ThrowsAnyAsync<KafkaException>(async () => await producer.ProduceAsync(new ProducerRecord("payroll", null, "x")));
        }

        var finding = Assert.Single(await FindAsync(kafka.BootstrapServers, Login("admin", "a")));
        Assert.Contains("of User:app at 127.0.0.1 is denied Write on Topic payroll: no ACL allows it (3 failure(s)", finding);
        Assert.DoesNotContain(await FindAsync(kafka.BootstrapServers, Login("viewer", "c")), static one => one.Contains("payroll"));
        var command = finding.Split("run actorbroker ")[1].Replace("'", "").Split(' ');
        Assert.Equal(0, (await CommandRun.Of([.. command, "-b", kafka.BootstrapServers, .. Login("admin", "a")])).ExitCode);
        await Eventually.Holds(async () =>
            !(await FindAsync(kafka.BootstrapServers, Login("admin", "a"))).Exists(static one => one.Contains("payroll")));
        Assert.Contains(
            await FindAsync(kafka.BootstrapServers, Login("app", "b")), static one => one.StartsWith("failed to check the nodes: "));
    }

    [Fact]
    public async Task An_expiring_certificate_is_a_finding_and_a_metric_and_a_failed_renewal_is_reported()
    {
        await CommandRun.Of("certificates", "create", "--out", folder.FullName, "--nodes", "localhost", "--days", "1");
        var (file, metrics) = (Path.Combine(folder.FullName, "localhost.pem"), $"127.0.0.1:{FreePorts.One()}");
        await using var node = new LoggedNode();
        node.Start(
            $"controller.quorum.voters=1@127.0.0.1:{FreePorts.One()}", "cluster.links.listener=127.0.0.1:0", $"metrics.listener={metrics}",
            "cluster.tls.mode=required", $"cluster.tls.keystore.location={file}", "cluster.tls.reload-interval=50ms",
            $"cluster.tls.truststore.location={Path.Combine(folder.FullName, "ca.pem")}");
        await node.AwaitAnswer();

        Assert.Contains(
            await FindAsync($"{node.Address}"), static finding => finding.Contains("cluster.tls on node 1") && finding.Contains("expires"));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Contains(
            """actorbroker_certificate_expiry_seconds{use="cluster.tls"} """,
            await http.GetStringAsync(new Uri($"http://{metrics}/metrics")));

        await File.WriteAllTextAsync(file, "-----BEGIN");
        await Eventually.Holds(async () => (await FindAsync($"{node.Address}")).Exists(static one => one.Contains("cannot be loaded")));
    }

    [Fact]
    public async Task Nodes_are_compared_by_the_meaning_of_their_settings_and_a_stopped_node_is_one_finding()
    {
        await using var cluster = new ThreeNodes
        {
            SettingsOf = static id => id switch
            {
                1 => ["groups.offsets-retention=2d", "topics.auto-create=true", "node.rack=a"],
                2 => ["groups.offsets-retention=48h", "log.retention.hours=1", "node.rack=b"],
                _ => ["offsets.retention.minutes=2880", "node.rack=c"],
            },
        };
        await cluster.InitializeAsync();
        await CommandRun.Of("topics", "create", "orders", "--replica-assignment", "3", "-b", cluster.Bootstrap);

        var differing = Assert.Single(await FindAsync(cluster.Bootstrap), static finding => finding.Contains("differ"));
        Assert.Matches(
            @"^the settings of node 2 differ from those of the other nodes: topics.defaults.retention.ms [^;]*\. Set the", differing);

        await cluster.StopAsync(3);
        var findings = await FindAsync(cluster.Bootstrap);
        Assert.Matches(@"^broker 3 is down.*have no leader", findings[0]);
        Assert.DoesNotContain(findings.Skip(1), static finding => finding.Contains(" 3 ") || finding.Contains("no leader"));
    }

    private static string[] Login(string user, string password) =>
    [
        "--command-property", "security.protocol=SASL_PLAINTEXT", "--command-property", "sasl.mechanism=SCRAM-SHA-256",
        "--command-property", $"sasl.username={user}", "--command-property", $"sasl.password={password}",
    ];

    private static async Task<List<string>> FindAsync(string bootstrap, params string[] arguments) =>
    [
        .. JsonNode.Parse((await CommandRun.Of(["doctor", "--json", "-b", bootstrap, .. arguments])).Out)!.AsArray()
            .Select(static finding => $"{finding!["what"]}. {finding["advice"]}"),
    ];
}
