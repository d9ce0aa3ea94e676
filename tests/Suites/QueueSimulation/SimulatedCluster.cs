namespace ActorBroker.QueueSimulation;

/// <summary>Three nodes and their controller, whose decisions reach each node after its own delay.</summary>
internal sealed class SimulatedCluster(Timeline timeline, TopologyState topology)
{
    private readonly SortedSet<int> live = [];
    private readonly long[] lastUpdateMs = new long[3];

    public TopologyState Topology => topology;

    public bool ReservesAhead { get; init; }

    public SimulatedNode[] Nodes { get; } = new SimulatedNode[3];

    public Dictionary<string, SimulatedPartition> Partitions { get; } = topology.QueuesByTopic.Keys.Order(StringComparer.Ordinal)
        .Select((topic, index) => new SimulatedPartition(timeline, topic, index + 1)).ToDictionary(partition => partition.Topic);

    public int ServicesVersion { get; set; }

    /// <summary>Gets or sets the topic that rejects appends.</summary>
    public string? FullTopic { get; set; }

    public bool IsCoordinatorFailing { get; set; }

    /// <summary>Starts a node, which accepts clients once the others know that it is live.</summary>
    public async Task StartAsync(int id)
    {
        var node = Nodes[id - 1] = new(this, timeline, id);
        await node.StartAsync();
        Unfence(node);
        await timeline.DelayAsync(lastUpdateMs.Max() - timeline.NowMs);
        node.AcceptsClients = true;
    }

    public void Unfence(SimulatedNode node)
    {
        live.Add(node.Id);
        Move(partition => partition.Terms[^1].Leader is null);
    }

    public void Fence(SimulatedNode node)
    {
        live.Remove(node.Id);
        Move(partition => partition.Terms[^1].Leader == node);
    }

    public void Move(Func<SimulatedPartition, bool> moves)
    {
        var candidates = live.Select(id => Nodes[id - 1]).ToList();
        foreach (var partition in Partitions.Values.Where(moves))
        {
            partition.Elect(candidates is [] ? null : timeline.Pick(candidates));
        }

        var terms = Partitions.Values.ToDictionary(partition => partition, partition => partition.Terms[^1]);
        int[] brokers = [.. live];
        foreach (var node in Nodes.OfType<SimulatedNode>())
        {
            var delayMs = timeline.Random.Next(timeline.Chance(0.2) ? 300 : 20);
            lastUpdateMs[node.Id - 1] = Math.Max(lastUpdateMs[node.Id - 1], timeline.NowMs + delayMs);
            timeline.After(lastUpdateMs[node.Id - 1] - timeline.NowMs, () => Update(node, terms, brokers));
        }
    }

    /// <summary>A paused node misses the update, and so resumes as a leader until it is unfenced.</summary>
    private static void Update(SimulatedNode node, Dictionary<SimulatedPartition, Term> terms, int[] brokers)
    {
        if (node.Process is { IsPaused: false, HasExited: false })
        {
            var ended = node.Terms.Values.Except(terms.Values).Where(term => term.Leader == node).ToList();
            (node.Terms, node.LiveBrokers, node.MayBeFenced) = (terms, brokers, false);
            ended.ForEach(term => term.Notify());
        }
    }
}
