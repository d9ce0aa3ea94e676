using ActorBroker.Model.Options;

namespace ActorBroker.Mqtt.Simulation;

/// <summary>Three nodes, their topics, and the faults that can happen to them.</summary>
internal sealed class SimulatedCluster
{
    public SimulatedCluster(SimulatedTime time, MqttOptions options, int partitions)
    {
        (Time, Options) = (time, options);
        Partitions = [.. Enumerable.Range(0, partitions).Select(static _ => new SimulatedPartition())];
        StateTopics = new() { [options.SessionTopic] = new(time), [options.RetainedTopic] = new(time) };
        Live.ForEach(id => Nodes[id] = new(this, id));
    }

    public SimulatedTime Time { get; }

    public MqttOptions Options { get; }

    public SimulatedPartition[] Partitions { get; }

    public Dictionary<string, SimulatedStateTopic> StateTopics { get; }

    public Dictionary<int, SimulatedNode> Nodes { get; } = [];

    public List<int> Live { get; } = [1, 2, 3];

    public long ProducerIds { get; set; }

    public int ServicesVersion { get; set; } = 1;

    /// <summary>Gets the records of the topic of waiting messages.</summary>
    public Dictionary<long, byte[]> Copies { get; } = [];

    /// <summary>Gets or sets the share of requests to a partition that time out.</summary>
    public double RequestLoss { get; set; }

    /// <summary>Gets or sets whether the next call of a coordinator's background task throws.</summary>
    public bool HasCoordinatorFault { get; set; }

    public Action<string>? Trace { get; set; }

    public void InjectFault()
    {
        var coordinator = StateTopics[Options.SessionTopic].Leader.Node;
        var (node, kind) = (Nodes[coordinator > 0 && Time.Chance(0.4) ? coordinator : Time.Random.Next(1, 4)], Time.Random.Next(6));
        if (node.IsDead || node.PausedUntilMs > Time.Ms)
        {
            return;
        }

        Trace?.Invoke($"fault {kind} on node {node.Id}");
        switch (kind)
        {
            case 0 or 1:
                Crash(node, closesSockets: kind == 0, Time.Random.Next(100, 5000));
                break;
            case 2:
                node.PausedUntilMs = Time.Ms + Time.Random.Next(200, 7000);
                Time.After(Time.Random.Next(500, 2000), () => Fence(node));
                Time.After(node.PausedUntilMs - Time.Ms + 300, () => Unfence(node.Id));
                break;
            case 3:
                node.Links.ToList().ForEach(cut => cut(Time.Chance(0.7)));
                break;
            case 4:
                node.Post(() => _ = node.Engine.StopAsync(1000));
                Time.After(Time.Random.Next(1000), () => Crash(node, closesSockets: true, Time.Random.Next(100, 2000)));
                break;
            default:
                Time.Pick([.. StateTopics.Values]).Elect(node.Id);
                break;
        }
    }

    /// <summary>Makes a session, a share or the coordinator throw, or lets a share fall behind its engine.</summary>
    public void InjectActorFault()
    {
        var node = Nodes[Time.Random.Next(1, 4)];
        var share = (SimulatedMailbox)Time.Pick([.. node.Engine.Shares]).Mailbox;
        var kind = Time.Random.Next(12);
        Trace?.Invoke($"actor fault {kind} on node {node.Id}");
        switch (kind)
        {
            case 0:
                HasCoordinatorFault = true;
                break;
            case 1:
                share.Crash();
                break;
            case < 8 when node.Sockets is not []:
                Time.Pick(node.Sockets).InjectFault();
                break;
            default:
                share.StalledUntilMs = Time.Ms + Time.Random.Next(600);
                break;
        }
    }

    public void Crash(SimulatedNode node, bool closesSockets, int downMs)
    {
        if (node.IsDead)
        {
            return;
        }

        node.Kill(closesSockets);
        Time.After(Time.Random.Next(downMs), () => Fence(node));
        Time.After(downMs, () =>
        {
            Unfence(node.Id);
            Nodes[node.Id] = new(this, node.Id);
        });
    }

    private void Fence(SimulatedNode node)
    {
        if (Nodes[node.Id] == node && (node.IsDead || node.PausedUntilMs > Time.Ms) && Live.Remove(node.Id))
        {
            StateTopics.Values.Where(topic => topic.Leader.Node == node.Id).ToList()
                .ForEach(topic => topic.Elect(Live is [] ? -1 : Time.Pick(Live)));
        }
    }

    private void Unfence(int id)
    {
        // A restarted leader has a new epoch.
        var isRestart = Nodes[id].IsDead;
        Live.Remove(id);
        Live.Add(id);
        StateTopics.Values.Where(topic => topic.Leader.Node < 0 || (isRestart && topic.Leader.Node == id)).ToList()
            .ForEach(topic => topic.Elect(id));
    }
}
