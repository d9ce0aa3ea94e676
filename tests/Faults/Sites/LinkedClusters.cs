namespace ActorBroker.FaultHarness;

/// <summary>Two clusters of three nodes on one network. Events that name no cluster act on the primary.</summary>
internal sealed class LinkedClusters : BrokerCluster
{
    /// <summary>The standby's nodes among the network's hosts.</summary>
    private static readonly int[] StandbyHosts = [11, 12, 13];

    private LinkedClusters(Run run)
        : base(run, 3, 3)
    {
        Primary = new(Nodes, run.Program);
        Nodes standby = new(Path.Combine(run.Work, "standby"), 3, KafkaPort) { Host = "10.77.0.1{id}", NetworkNamespace = "node-1{id}" };
        Standby = new(standby, run.Program);
        Source = Primary;
    }

    public LinkEnd Primary { get; }

    public LinkEnd Standby { get; }

    /// <summary>Gets or sets the cluster that accepts the link's writes.</summary>
    public LinkEnd Source { get; set; }

    public LinkEnd Mirror => Source == Primary ? Standby : Primary;

    /// <summary>Gets the cut between the two clusters.</summary>
    public Cut Outage => new(Network, [.. Nodes.Ids], StandbyHosts);

    [Site("linked")]
    public static ISite Create(Run run) => new LinkedClusters(run);

    public override async Task StartAsync(string program)
    {
        await base.StartAsync(program);
        Array.ForEach(StandbyHosts, Network.AddHost);
        await Standby.Nodes.StartAsync(program, Settings);
    }

    /// <summary>Creates the topic on the primary, and then the link that mirrors it.</summary>
    /// <param name="beforeLink">Runs between the two.</param>
    public async Task LinkAsync(Func<Task> beforeLink)
    {
        await Client.CreateTopicAsync(LinkEnd.Topic, new() { ["min.insync.replicas"] = "2" }, LinkEnd.Partitions.Length);
        await beforeLink();
        Standby.Links("--create", "--source", Nodes.Bootstrap, "--topics", LinkEnd.Topic);
    }

    /// <exception cref="AnomalyException">The six replicas have different batches.</exception>
    public async Task AwaitIdenticalAsync()
    {
        if (await ClusterView.CompareAsync(() => Source.ReadReplicas().Concat(Mirror.ReadReplicas()), Run.Timeout) is [_, ..] differences)
        {
            throw new AnomalyException(string.Join("; ", differences));
        }
    }
}
