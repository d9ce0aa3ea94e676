namespace ActorBroker.FaultHarness;

/// <summary>An idempotent producer and a consumer without a group for each partition.</summary>
internal sealed class PartitionWorkload(ProcessCluster cluster, string name) : TopicWorkload(cluster, name)
{
    public override bool FollowsLeaders => true;

    protected override Promise Promise => Promise.ExactlyOnce with { Order = Order.Acknowledged };

    [Workloads("partitions")]
    public static Workload[] Create(ProcessCluster cluster, string name = "partitions") => [new PartitionWorkload(cluster, name)];
}
