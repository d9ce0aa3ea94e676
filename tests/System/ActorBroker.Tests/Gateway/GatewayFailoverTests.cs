using ActorBroker.Client;
using ActorBroker.Model.Services;

namespace ActorBroker.Tests.Gateway;

public sealed class GatewayFailoverTests(GatewayCluster cluster) : IClassFixture<GatewayCluster>
{
    [Fact]
    public async Task A_killed_node_closes_its_connections_and_producers_follow_the_new_leaders()
    {
        (await cluster.Admin.CreateTopicsAsync([new("failover", 3, 3)]))[0].ThrowIfFailed();
        await using var producer = cluster.ProducerOf(1, CallerIdentity.Node);
        Task<RecordMetadata[]> ProduceAsync() => Task.WhenAll(Enumerable.Range(0, 3)
            .Select(partition => producer.ProduceAsync(new ProducerRecord("failover", null, "value") { Partition = partition })));
        await using var channel = await cluster[1].Gateway.OpenChannelAsync(3, default);
        await using var local = await cluster[3].Gateway.ConnectAsync(CallerIdentity.Node, 3, default);
        await ProduceAsync();

        await cluster[3].AbandonAsync(closesLogs: false);

        foreach (var stream in new[] { channel, local })
        {
            await Assert.ThrowsAnyAsync<IOException>(() => stream.ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(Eventually.Deadline));
        }

        await Assert.ThrowsAsync<IOException>(() => cluster[1].Gateway.OpenChannelAsync(3, default).AsTask());
        await Assert.ThrowsAsync<IOException>(() => cluster[3].Gateway.ConnectAsync(CallerIdentity.Node, 3, default).AsTask());
        Assert.All(await ProduceAsync(), static record => Assert.Equal(1, record.Offset));
    }
}
