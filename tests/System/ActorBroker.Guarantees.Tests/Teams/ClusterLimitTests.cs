using RabbitMQ.Client;

namespace ActorBroker.Guarantees.Tests.Teams;

[Trait("Category", "Slow")]
public sealed class ClusterLimitTests() : TeamTest(nodes: 3)
{
    [Fact]
    public async Task Durable_queues_and_entities_obey_the_mutation_quota_on_every_node()
    {
        await LimitRedAsync("controller_mutation_rate=0.001");
        await DeclareAsync(Red, "red.first");

        foreach (var node in Site.Kafka.Nodes)
        {
            Site.Entry = node;
            await FailsAsync("controller_mutation_rate", async () => await DeclareAsync(await ChannelAsync("red"), "red.next"));
            await FailsAsync("controller_mutation_rate", () => EntitiesOf("red").CreateQueueAsync("red.next"));
            await DeclareAsync(await ChannelAsync("blue"), $"blue.{node.Id}");
        }

        await DeclareAsync(Red, "red.first");
        await Red.QueueDeleteAsync("red.first");
        Assert.Null(await UsageAsync("max_queues"));
        Assert.Equal(6, await UsageAsync("max_partitions", "blue"));
    }
}
