using System.Text.RegularExpressions;

namespace ActorBroker.Amqp.Tests.Management;

public sealed partial class QueueMonitoringTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_documented_metrics_and_the_health_checks_report_lost_dead_letters()
    {
        var address = $"127.0.0.1:{FreePorts.One()}";
        await using var cluster = await AmqpCluster.StartAsync(1, options => options.Config("metrics.listener", address));
        using var api = new ManagementUser(cluster) { VirtualHost = "/" };
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{address}") };
        await api.DeclareAsync("orders", "{'x-dead-letter-exchange':'missing','x-max-length':2}");
        foreach (var payload in (string[])["a", "b", "c"])
        {
            await api.PublishAsync("orders", payload);
        }

        await api.ExpectAsync(200, "POST azure-config", "{'UserConfig':{'Namespaces':[{'Queues':[{'Name':'entity'}]}]}}");
        await api.GetAsync("queues/@/entity");

        var scrape = "";
        await ScrapeUntilAsync("""actorbroker_queue_dead_letters{vhost="/",queue="entity"} 0""");
        await ScrapeUntilAsync("""actorbroker_queue_dropped_total{vhost="/",queue="orders"} 1""");
        Assert.Contains("""actorbroker_queue_ready{vhost="/",queue="orders"} 2""", scrape);
        Assert.Equal(Names(await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs/operations/queues.md"))), Names(scrape));
        Assert.Contains("queue 'orders' in vhost '/': it drops dead letters", Assert.Single(cluster.Kafka.Nodes[0].ServiceProblems));

        await api.ExpectAsync(204, "DELETE queues/@/orders");
        await api.ExpectAsync(204, "DELETE queues/@/entity");

        await ScrapeUntilAsync("actorbroker_queues_active 0");
        Assert.Contains("actorbroker_queues_published_total 3", scrape);
        Assert.Contains("actorbroker_queues_dropped_total 1", scrape);
        Assert.Empty(cluster.Kafka.Nodes[0].ServiceProblems);

        Task ScrapeUntilAsync(string line) => Eventually.Holds(
            async () => (scrape = await http.GetStringAsync("/metrics")).Contains(line, StringComparison.Ordinal),
            details: () => string.Join('\n', scrape.Split('\n').Where(static one => Metric().IsMatch(one))));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_queue_that_blocks_its_publishers_raises_the_alarm()
    {
        await using var cluster = await AmqpCluster.StartAsync(1, static options => options
            .Config("queues.max-transient-memory", "1024").Config("queues.max-transient-disk", "0"));
        using var api = new ManagementUser(cluster) { VirtualHost = "/" };
        await api.ExpectAsync(201, "PUT queues/@/memory", "{'durable':false}");
        await api.PublishAsync("memory", new string('x', 2000));

        var blocked = api.PublishAsync("memory", "next");

        await Eventually.Holds(async () => (await api.SendAsync("GET health/checks/alarms")).Status == 503);
        Assert.Equal(["true false"], ManagementUser.Rows(await api.GetAsync("nodes"), "mem_alarm", "disk_free_alarm"));
        Assert.Contains("queues.max-transient-memory", Assert.Single(cluster.Kafka.Nodes[0].ServiceProblems));
        await api.ExpectAsync(204, "DELETE queues/@/memory/contents");
        Assert.True(await blocked);
        await Eventually.Holds(async () => (await api.SendAsync("GET health/checks/local-alarms")).Status == 200);
    }

    private static IEnumerable<string> Names(string text) => Metric().Matches(text).Select(static match => match.Value).Distinct().Order();

    [GeneratedRegex(@"actorbroker_queues?_\w+")]
    private static partial Regex Metric();
}
