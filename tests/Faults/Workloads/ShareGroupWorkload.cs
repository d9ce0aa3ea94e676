using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>A share group whose members acknowledge each record.</summary>
internal sealed class ShareGroupWorkload(SecuredCluster cluster) : TopicWorkload(cluster, "share-group")
{
    public override bool FollowsLeaders => true;

    protected override Promise Promise => new() { StoresOnce = true };

    public override async Task CreateAsync()
    {
        await using var admin = Cluster.Nodes.CreateAdmin();
        var results = await admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [new(ConfigResourceType.Group, Name)] = [new("share.auto.offset.reset", ConfigOperation.Set, "earliest")],
        });
        results[0].ThrowIfFailed();
        await base.CreateAsync();
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var consumer = new KafkaShareConsumer(ShareConsumerOptions.FromProperties(
            [.. Cluster.ClientProperties, new("group.id", Name), new("share.acknowledgement.mode", "explicit")]));
        await consumer.SubscribeAsync(Name);
        while (true)
        {
            var record = await consumer.ConsumeAsync(stop);
            History.Deliver(IdOf(record));
            await consumer.AcknowledgeAsync(record, AcknowledgeType.Accept, stop);
        }
    }
}
