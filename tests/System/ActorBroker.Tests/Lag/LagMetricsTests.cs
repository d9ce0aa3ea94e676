using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Tests.Lag;

public sealed class LagMetricsTests : IAsyncLifetime
{
    /// <summary>A node with a console samples every two seconds at first.</summary>
    private readonly RunningNode node = new()
    {
        Settings = ["actorbroker.metrics.listener=127.0.0.1:0", "actorbroker.metrics.max-groups=1"],
        Environment = new() { HasConsole = true },
    };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_group_that_is_furthest_behind_gets_the_limited_series()
    {
        await node.Run("a\nb\nc\n", "produce", "orders");
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = node.Address });
        foreach (var (group, offset) in new Dictionary<string, int> { ["audit"] = 3, ["billing"] = 1 })
        {
            await admin.AlterGroupOffsetsAsync(
                group, new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(offset) });
        }

        using var client = new HttpClient();
        var text = "";
        await Eventually.Holds(async () => (text = await client.GetStringAsync(node.MetricsAddress)).Contains("groups_unreported 1\n"));

        Assert.Contains("\nactorbroker_group_lag_records{group=\"billing\"} 2\n", text);
        Assert.Contains("\nactorbroker_group_lag_seconds{group=\"billing\"} ", text);
        Assert.DoesNotContain("\"audit\"", text);
    }
}
