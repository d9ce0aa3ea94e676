using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Producers that write to the source of a link until it rejects them, and then to the new source. The consumers stay on the primary,
/// whether it is the source or the mirror. In the end, all six replicas must be identical.
/// </summary>
internal sealed class MirroredWorkload(LinkedClusters clusters) : TopicWorkload(clusters, LinkEnd.Topic)
{
    private readonly LinkedClusters clusters = clusters;
    private volatile bool isAudited;

    public override bool FollowsLeaders => true;

    protected override Promise Promise => Promise.ExactlyOnce with { Order = Order.Acknowledged };

    /// <summary>Sends fast enough for a reversal to meet records that have not been mirrored yet.</summary>
    [Workloads("mirrored")]
    public static Workload[] Create(LinkedClusters clusters) => [new MirroredWorkload(clusters) { Pace = TimeSpan.FromMilliseconds(10) }];

    /// <summary>Reverses the healthy link, as for a planned switch.</summary>
    [Event("reverse-link")]
    public static Task ReverseAsync(Run run, LinkedClusters clusters) => run.Steps.RunAsync("reverse the link", () =>
    {
        clusters.Source.Links("--reverse", "--source", clusters.Mirror.Nodes.Bootstrap, "--yes");
        clusters.Source = clusters.Mirror;
    });

    public override Task CreateAsync() => clusters.LinkAsync(static () => Task.CompletedTask);

    public override async Task CheckAsync(bool isFinal)
    {
        if (isFinal)
        {
            isAudited = true;
            await clusters.AwaitIdenticalAsync();
            clusters.Mirror.Links("--verify");
        }
    }

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = clusters.Source.Nodes.Bootstrap });
        while (!isAudited)
        {
            var id = History.Send(node);
            History.Acknowledge(id, (await producer.ProduceAsync(RecordOf(node, id), stop)).Offset);
            await Task.Delay(Pace, stop);
        }
    }
}
