using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>Produces to another cluster, and consumes from the mirror of its topic.</summary>
internal sealed class LinkWorkload(SecuredCluster cluster, string program) : TopicWorkload(cluster, "link")
{
    private readonly SecuredCluster secured = cluster;

    public override bool FollowsLeaders => true;

    protected override Promise Promise => Promise.ExactlyOnce with { Order = Order.Acknowledged, IsStoredLater = true };

    public override async Task CreateAsync()
    {
        using var source = new ServiceClient(secured.Source);
        await source.CreateTopicAsync(Name, partitions: Cluster.Nodes.Count);
        Cluster.Client.Run(program, "links", "--create", "--link", "drill", "--source", source.Bootstrap, "--topics", Name);
    }

    protected override KafkaProducer CreateProducer() => new(new ProducerOptions { BootstrapServers = secured.Source.Bootstrap });
}
