using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness;

/// <summary>A tiered topic. The receivers fetch a record only after its leader has deleted the local copy.</summary>
internal class TieringWorkload(ProcessCluster cluster, int segmentBytes = 300) : TopicWorkload(cluster, "tiering")
{
    private static readonly OffsetSpec EarliestLocal = new(-4);

    public override bool FollowsLeaders => true;

    protected override Promise Promise => Promise.ExactlyOnce with { Order = Order.Acknowledged };

    public override Task CreateAsync() => CreateTopicAsync(
        Name, new() { ["remote.storage.enable"] = "true", ["segment.bytes"] = $"{segmentBytes}", ["local.retention.bytes"] = "1" });

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var admin = new KafkaAdmin(ClientOptions.FromProperties(Cluster.ClientProperties));
        await using var consumer = CreateConsumer();
        while (true)
        {
            // A replaced leader still reports its own start. It rejects a request for the end, so the client finds its successor.
            await ListOffsetAsync(OffsetSpec.Latest);
            var localStart = await ListOffsetAsync(EarliestLocal);
            await ConsumeAsync(consumer, node - 1, localStart, stop);
            await Task.Delay(Interval, stop);
        }

        async Task<long> ListOffsetAsync(OffsetSpec spec)
        {
            var query = new Dictionary<TopicPartition, OffsetSpec> { [new(Name, node - 1)] = spec };
            return (await admin.ListOffsetsAsync(query, cancellation: stop))[0].Offset;
        }
    }
}
