using System.Text.Json.Nodes;
using ActorBroker.Amqp.Tests.Protocol;
using ActorBroker.Amqp.Wire;
using static ActorBroker.Amqp.Tests.Management.ManagementUser;

namespace ActorBroker.Amqp.Tests.Management;

/// <summary>What rabbitmq_exporter, Telegraf and health probes read.</summary>
[Collection(nameof(AmqpClusters))]
public sealed class NodeMonitoringTests(AmqpClusters clusters)
{
    private const string Checks = "GET health/checks/";
    private const string First = "actorbroker%401";

    [Fact]
    public async Task Every_node_reports_its_resources_and_its_memory()
    {
        using var api = new ManagementUser(clusters.Three);

        JsonArray nodes = [];
        await Eventually.Holds(async () =>
            (nodes = (await api.GetAsync("nodes")).AsArray()).All(static node => node!["uptime"] is not null));

        Assert.Equal(Enumerable.Repeat("true false false", 3), Rows(nodes, "running", "mem_alarm", "disk_free_alarm"));
        foreach (var node in nodes)
        {
            var path = $"nodes/{Uri.EscapeDataString($"{node!["name"]}")}";
            Assert.All(["mem_used", "mem_limit", "disk_free", "uptime"], field => Assert.True((long?)node[field] > 0, field));
            Assert.InRange((long)node["fd_used"]!, 0, (long)node["fd_total"]!);
            Assert.True((long?)(await api.GetAsync($"{path}/memory"))["memory"]!["total"]!["rss"] > 0);
            Assert.Equal(100, (int?)(await api.GetAsync($"{path}/memory/relative"))["memory"]!["total"]);
            Assert.NotNull((await api.GetAsync($"{path}?memory=true"))["memory"]!["other_system"]);
        }
    }

    [Theory]
    [InlineData("healthchecks/node", 200)]
    [InlineData("healthchecks/node/" + First, 200)]
    [InlineData("healthchecks/node/absent", 404)]
    [InlineData("nodes/absent/memory", 404)]
    [InlineData("health/checks/node-is-quorum-critical", 200)]
    [InlineData("health/checks/metadata-store/initialized", 200)]
    [InlineData("health/checks/metadata-store/initialized/with-data", 200)]
    [InlineData("health/checks/below-node-connection-limit", 200)]
    [InlineData("health/checks/reached-target-cluster-size", 200)]
    [InlineData("health/checks/quorum-queues-without-elected-leaders/all-vhosts", 200)]
    [InlineData("health/checks/quorum-queues-without-elected-leaders/vhost/%2F/pattern/(", 400)]
    [InlineData("health/checks/certificate-expiration/100/years", 200)]
    [InlineData("health/checks/certificate-expiration/1/hours", 400)]
    [InlineData("health/checks/certificate-expiration/soon/days", 400)]
    [InlineData("health/checks/protocol-listener/amqp,stomp", 200)]
    [InlineData("health/checks/protocol-listener/amqp,mqtt", 503)]
    public async Task A_healthy_node_responds_to_each_check(string path, int status)
    {
        using var api = new ManagementUser(clusters.Single);

        await api.ExpectAsync(status, $"GET {path}");
    }

    [Fact]
    public async Task A_certificate_that_expires_within_the_period_fails_the_check()
    {
        using var api = new ManagementUser(clusters.Secured, $"alice:{AmqpClusters.Password}");

        await api.ExpectAsync(200, Checks + "certificate-expiration/11/months");
        var failed = await api.ExpectAsync(503, Checks + "certificate-expiration/54/weeks");

        Assert.Contains("amqp/ssl", Rows(failed["expired"], "protocol"));
    }

    [Fact]
    public async Task Deliveries_are_counted_by_their_kind()
    {
        await using var connection = await clusters.Single.ConnectAsync();
        await using var channel = await connection.ConfirmingAsync();
        using var api = new ManagementUser(clusters.Single) { VirtualHost = "/" };
        var queue = await channel.DurableAsync();
        await channel.FillAsync(queue, 7);
        await channel.GetAsync(queue, autoAck: true);
        await channel.GetAsync(queue, autoAck: false);
        await channel.GetAsync(queue, autoAck: false);
        await channel.BasicQosAsync(0, 4, global: false);
        await (await channel.ConsumeAsync(queue, autoAck: false)).TakeAsync(4);
        await channel.FillAsync(queue, 8);
        await (await channel.ConsumeAsync(queue, autoAck: true)).TakeAsync(8);

        var stats = (await api.GetAsync($"queues/@/{queue}"))["message_stats"]!;

        string[] kinds = ["get_no_ack", "get", "deliver", "deliver_no_ack", "deliver_get"];
        Assert.Equal([1, 2, 4, 8, 15], kinds.Select(kind => (int?)stats[kind]));
        Assert.All(kinds, kind => Assert.NotNull(stats[$"{kind}_details"]!["rate"]));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_dead_node_stays_listed_and_makes_the_others_critical()
    {
        await using var cluster = await AmqpCluster.StartAsync(3);
        using var api = new ManagementUser(cluster) { VirtualHost = "/" };
        await api.DeclareAsync("jobs", "{'x-queue-type':'quorum'}");
        await UntilAsync(api, 200, "node-is-quorum-critical");

        await cluster.Kafka.Nodes[2].KillAsync();

        await Eventually.Holds(async () => Rows(await api.GetAsync("nodes"), "running") is ["true", "true", "false"]);
        Assert.Null((await api.GetAsync("nodes/actorbroker%403/memory"))["memory"]);
        Assert.Equal("nodedown", $"{(await api.ExpectAsync(503, "GET healthchecks/node/actorbroker%403"))["reason"]}");
        await UntilAsync(api, 503, "reached-target-cluster-size");
        await Eventually.Holds(async () => (await api.GetAsync("queues/@/jobs"))["online"]!.AsArray().Count == 2);
        Assert.Equal(3, (await api.GetAsync("queues/@/jobs"))["members"]!.AsArray().Count);
        Assert.Contains("jobs", Rows((await api.ExpectAsync(503, Checks + "node-is-quorum-critical"))["queues"], "name"));

        await cluster.Kafka.Nodes[2].StartAsync();

        await UntilAsync(api, 200, "node-is-quorum-critical");
        Assert.Equal(["true", "true", "true"], Rows(await api.GetAsync("nodes"), "running"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_last_node_reports_the_dead_ones()
    {
        await using var cluster = await AmqpCluster.StartAsync(3);
        using var api = new ManagementUser(cluster) { VirtualHost = "/" };
        await api.DeclareAsync("jobs", "{'x-queue-type':'quorum'}");

        await cluster.Kafka.Nodes[1].KillAsync();
        await cluster.Kafka.Nodes[2].KillAsync();

        await Eventually.Holds(async () => Rows(await api.GetAsync("nodes"), "running") is ["true", "false", "false"]);
        Assert.Equal("nodedown", $"{(await api.ExpectAsync(503, "GET healthchecks/node/actorbroker%403"))["reason"]}");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_queue_without_a_leader_fails_the_checks_that_include_it()
    {
        const string Check = "quorum-queues-without-elected-leaders";
        await using var cluster = await AmqpCluster.StartAsync(3);
        using var api = new ManagementUser(cluster) { VirtualHost = "/" };
        await api.DeclareAsync("jobs", "{'x-queue-type':'quorum'}");
        await cluster.Kafka.Admin.Partitions.ReassignAsync(
            new Dictionary<Model.TopicPartition, IReadOnlyList<int>?> { [new("queue.jobs", 0)] = [3] });
        await Eventually.Holds(() => cluster.Kafka.Nodes[0].Image!.FindTopic("queue.jobs")!.Partitions[0].Replicas.Length == 1);

        await cluster.Kafka.Nodes[2].KillAsync();

        await UntilAsync(api, 503, $"{Check}/all-vhosts");
        Assert.Equal(["jobs"], Rows((await api.ExpectAsync(503, $"{Checks}{Check}/vhost/@/pattern/^jo"))["queues"], "name"));
        await api.ExpectAsync(200, $"{Checks}{Check}/all-vhosts/pattern/^other");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_full_disk_raises_its_nodes_alarm_until_there_is_space()
    {
        await using var cluster = await AmqpCluster.StartAsync(3);
        using var api = new ManagementUser(cluster);
        using var full = new ManagementUser(cluster, address: cluster.Kafka.Nodes[1].AmqpManagementAddress);

        cluster.Kafka.Nodes[1].IsDiskFull = true;

        await Eventually.Holds(async () => Rows(await api.GetAsync("nodes"), "disk_free_alarm") is ["false", "true", "false"]);
        Assert.Equal(["actorbroker@2 disk"], Rows((await api.ExpectAsync(503, Checks + "alarms"))["alarms"], "node", "resource"));
        await api.ExpectAsync(200, Checks + "local-alarms");
        await full.ExpectAsync(503, Checks + "local-alarms");

        cluster.Kafka.Nodes[1].IsDiskFull = false;

        await UntilAsync(api, 200, "alarms");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Publishers_that_wait_for_memory_raise_the_alarm_until_it_is_free()
    {
        await using var cluster = await AmqpCluster.StartAsync(1, static options => options.Config("limits.memory", "128MiB"));
        using var api = new ManagementUser(cluster) { VirtualHost = "/" };
        await api.DeclareAsync("jobs");
        var publishers = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => RawAmqpClient.OpenAsync(cluster)));

        // No message is ever completed, so the first one keeps the memory that the others wait for.
        var sending = Task.WhenAll(publishers.Select(static publisher =>
        {
            publisher.BeginPublish("jobs", 13 << 20);
            for (var frame = 0; frame < 120; frame++)
            {
                publisher.Output.Begin(AmqpFrameType.Body, 1).Bytes(new byte[100_000]).End();
            }

            return publisher.FlushAsync();
        }));

        await Eventually.Holds(async () => (bool?)(await api.GetAsync($"nodes/{First}"))["mem_alarm"] == true);
        await UntilAsync(api, 503, "local-alarms");

        Array.ForEach(publishers, static publisher => publisher.Dispose());
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        await UntilAsync(api, 200, "alarms");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_at_its_connection_limit_fails_the_check()
    {
        await using var cluster = await AmqpCluster.StartAsync(1, static options => options.Config("amqp.max-connections", "1"));
        using var api = new ManagementUser(cluster);

        await using (await cluster.ConnectAsync())
        {
            await api.ExpectAsync(503, Checks + "below-node-connection-limit");
        }

        await UntilAsync(api, 200, "below-node-connection-limit");
    }

    private static Task UntilAsync(ManagementUser api, int status, string check) =>
        Eventually.Holds(async () => (await api.SendAsync(Checks + check)).Status == status);
}
