namespace ActorBroker.FaultHarness;

/// <summary>Kafka's TransactionalMessageCopier copies one topic to another, and aborts transactions at random.</summary>
internal sealed class MessageCopierWorkload(ProcessCluster cluster) : TopicWorkload(cluster, "message-copier")
{
    public override bool FollowsLeaders => true;

    protected override Promise Promise => Promise.ExactlyOnce with { IsStoredLater = true };

    protected override string InputTopic => "message-copier-input";

    public override Task CreateAsync() => Task.WhenAll(base.CreateAsync(), CreateTopicAsync(InputTopic));

    /// <summary>The tool exits when it has copied what it found, so each run also recovers its predecessor's transaction.</summary>
    public override Task RunAsync(CancellationToken stop) => Task.WhenAll(base.RunAsync(stop), SuperviseAsync("copier", () =>
        KafkaToolProcess.RunAsync("TransactionalMessageCopier",
        [
            "--broker-list", Cluster.Nodes.Bootstrap, "--input-topic", InputTopic, "--input-partition", "0", "--output-topic", Name,
            "--transactional-id", Name, "--consumer-group", Name, "--transaction-size", "3", "--enable-random-aborts", "--group-mode",
            "--use-group-metadata",
        ], static _ => { }, stop), Interval, stop));
}
