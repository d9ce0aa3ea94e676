using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>Idempotent producers, and a consumer group that commits its offsets.</summary>
internal sealed class ConsumerGroupWorkload(SecuredCluster cluster) : TopicWorkload(cluster, "consumer-group")
{
    public override bool FollowsLeaders => true;

    protected override Promise Promise => new() { StoresOnce = true, Order = Order.Acknowledged };

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var consumer = new KafkaConsumer(ConsumerOptions.FromProperties(
        [
            .. Cluster.ClientProperties, new("group.id", Name), new("group.protocol", "consumer"), new("auto.offset.reset", "earliest"),
            new("enable.auto.commit", "false"),
        ]));
        await consumer.SubscribeAsync(Name);
        while (true)
        {
            History.Deliver(IdOf(await consumer.ConsumeAsync(stop)));
            await consumer.CommitAsync(stop);
        }
    }
}
