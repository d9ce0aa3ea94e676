namespace ActorBroker.FaultHarness;

/// <summary>The workloads that rows name together.</summary>
internal static class WorkloadSets
{
    [Workloads("protocols")]
    public static Workload[] Protocols(Run run, SecuredCluster cluster) =>
    [
        new ConsumerGroupWorkload(cluster), new TransactionWorkload(cluster), new ShareGroupWorkload(cluster), new AmqpWorkload(cluster),
        new StompWorkload(cluster), new ServiceBusWorkload(cluster), new EventHubsWorkload(cluster), new MqttWorkload(cluster),
        new RestWorkload(cluster), new RegistryWorkload(cluster), new ConnectWorkload(cluster), new SqlWorkload(cluster),
        new StreamsWorkload(cluster), new ConsoleWorkload(cluster), new LinkWorkload(cluster, run.FirstProgram),
        new TieringWorkload(cluster),
    ];

    /// <summary>The same at a rate that leaves two cores enough time for five nodes, or for nodes that keep restarting.</summary>
    [Workloads("paced")]
    public static Workload[] Paced(Run run, SecuredCluster cluster)
    {
        var workloads = Protocols(run, cluster);
        foreach (var workload in workloads.OfType<NodeWorkload>())
        {
            workload.Pace = TimeSpan.FromSeconds(2);
        }

        return workloads;
    }

    [Workloads("pipelined")]
    public static Workload[] Pipelined(Run run, SingleNode site) => [new PipelinedWorkload(site.Nodes, new(run.Random.Next()))];

    [Workloads("compaction-tester")]
    public static Workload[] CompactionTester(SingleNode site) => [new CompactionTesterWorkload(site.Nodes)];

    [Workloads("kafka-tools")]
    public static Workload[] KafkaTools(ProcessCluster cluster) =>
        [new MessageCopierWorkload(cluster), new VerifiableShareWorkload(cluster)];
}
