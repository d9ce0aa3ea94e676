using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Testing.Tests;

public sealed class ContinuousBalancingTests
{
    private const int Partitions = 6;

    [Fact]
    public async Task An_empty_broker_fills_and_the_replicas_of_a_dead_controller_are_rebuilt()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options
            .Config("actorbroker.balancing.interval", "100ms")
            .Config("actorbroker.balancing.settle-time", "300ms")
            .Config("actorbroker.balancing.dead-broker-timeout", "500ms")
            .Brokers = 3);
        var balancing = new BalancingAdmin(kafka.Admin);
        await balancing.SetModeAsync(3, BrokerMode.Draining);
        await Eventually.Holds(async () => (await balancing.DescribeModesAsync()).Draining.Contains(new NodeId(3)));
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("orders", Partitions, 2)]))[0].ThrowIfFailed();
        await ProduceAsync(kafka);
        Assert.Equal(0, await CountInSyncAsync(kafka, 3));
        Assert.Equal(Partitions, (await kafka.RecordsAsync("orders")).Count);
        Assert.Contains(
            [.. await balancing.DescribeTrafficAsync(1), .. await balancing.DescribeTrafficAsync(2)],
            static (PartitionTraffic traffic) => traffic is { Topic: "orders", BytesInPerSecond: > 0, BytesOutPerSecond: > 0 });

        await balancing.SetModeAsync(3, BrokerMode.Normal);
        var enable = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [ConfigResource.Broker(null)] = [new("balancing.enabled", ConfigOperation.Set, "true")],
        };
        (await kafka.Admin.AlterConfigsAsync(enable))[0].ThrowIfFailed();
        await Eventually.Holds(async () => await CountInSyncAsync(kafka, 3) == 4);
        await Eventually.Holds(async () => (await kafka.Admin.Partitions.ListReassignmentsAsync()).Count == 0);

        await kafka.Nodes[(await kafka.Admin.DescribeQuorumAsync()).LeaderId - 1].KillAsync();

        foreach (var survivor in kafka.Nodes.Where(static node => node.IsRunning))
        {
            await Eventually.Holds(async () => await CountInSyncAsync(kafka, survivor.Id) == Partitions);
        }

        Assert.Equal(Partitions, (await kafka.RecordsAsync("orders")).Count);
    }

    private static async Task<int> CountInSyncAsync(TestKafka kafka, int broker) =>
        (await kafka.Admin.DescribeTopicsAsync(["orders"]))[0].Partitions.Count(partition => partition.Isr.Contains(broker));

    private static async Task ProduceAsync(TestKafka kafka)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        await Task.WhenAll(Enumerable.Range(0, Partitions)
            .Select(index => producer.ProduceAsync(new ProducerRecord("orders", null, new byte[50_000], Partition: index))));
    }
}
