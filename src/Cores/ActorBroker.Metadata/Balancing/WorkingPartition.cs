namespace ActorBroker.Metadata.Balancing;

/// <summary>A partition's mutable state during planning. Changes keep the totals of its brokers and its topic current.</summary>
internal sealed class WorkingPartition
{
    public WorkingPartition(PartitionLoad load, WorkingBroker[] replicas, int topic, int[] topicReplicas, long weight)
    {
        (Load, Replicas, Topic, TopicReplicas, Weight) = (load, replicas, topic, topicReplicas, weight);
        foreach (var broker in replicas)
        {
            Count(broker, 1);
        }
    }

    public PartitionLoad Load { get; }

    public WorkingBroker[] Replicas { get; private set; }

    /// <summary>Gets the topic's position in <see cref="WorkingLayout.Topics"/>.</summary>
    public int Topic { get; }

    /// <summary>Gets the number of the topic's replicas on each broker. The topic's partitions share the array.</summary>
    public int[] TopicReplicas { get; }

    /// <summary>Gets the size that counts towards even disk use: zero for a negligible partition.</summary>
    public long Weight { get; }

    /// <summary>Gets the most urgent reason among the changes so far.</summary>
    public MoveReason? Reason { get; private set; }

    public BalanceObstacle? Obstacle { get; set; }

    public bool IsMovable => !Load.IsPinned && Load.Leader >= 0;

    public bool IsOn(WorkingBroker broker)
    {
        foreach (var replica in Replicas)
        {
            if (replica == broker)
            {
                return true;
            }
        }

        return false;
    }

    public bool WasOn(WorkingBroker broker) => Load.Replicas.AsSpan().Contains(broker.Load.Id);

    public bool IsInSync(WorkingBroker broker) => !Load.OutOfSync.AsSpan().Contains(broker.Load.Id);

    public bool CanBeLedBy(WorkingBroker broker) => broker.IsActive && IsInSync(broker);

    /// <summary>Returns the number of replicas in a broker's rack, not counting <paramref name="except"/>.</summary>
    public int InRackOf(WorkingBroker broker, WorkingBroker? except)
    {
        var count = 0;
        foreach (var replica in Replicas)
        {
            count += replica != except && replica.Rack == broker.Rack ? 1 : 0;
        }

        return count;
    }

    /// <summary>Returns whether a move respects the target's capacity and keeps the spread over racks.</summary>
    public bool CanMove(WorkingBroker from, WorkingBroker to) =>
        !IsOn(to) && Load.Bytes <= to.FreeBytes && InRackOf(to, from) <= InRackOf(from, from);

    /// <summary>Returns how many copies a move adds to the plan: 1, 0 if it redirects a copy, or -1 if it undoes one.</summary>
    public int AddedCopies(WorkingBroker from, WorkingBroker to) => (WasOn(from) ? 1 : 0) - (WasOn(to) ? 1 : 0);

    /// <summary>Returns a positive number if a move spreads the topic more evenly, and a negative number if less.</summary>
    public int SpreadGain(WorkingBroker from, WorkingBroker to) => TopicReplicas[from.Index] - TopicReplicas[to.Index] - 1;

    public void Move(WorkingBroker from, WorkingBroker to, MoveReason reason)
    {
        Replicas[Array.IndexOf(Replicas, from)] = to;
        Count(from, -1);
        Count(to, 1);
        Note(reason);
    }

    public void Add(WorkingBroker broker)
    {
        Replicas = [.. Replicas, broker];
        Count(broker, 1);
        Note(MoveReason.ReplicationFactor);
    }

    public void Remove(WorkingBroker broker)
    {
        Replicas = Array.FindAll(Replicas, replica => replica != broker);
        Count(broker, -1);
        Note(MoveReason.ReplicationFactor);
    }

    public void Prefer(WorkingBroker leader, MoveReason reason)
    {
        Array.Copy(Replicas, 0, Replicas, 1, Array.IndexOf(Replicas, leader));
        Replicas[0] = leader;
        Note(reason);
    }

    private void Note(MoveReason reason) => Reason = Reason < reason ? Reason : reason;

    private void Count(WorkingBroker broker, int change)
    {
        broker.Replicas += change;
        broker.Weight += change * Weight;
        broker.FreeBytes -= change * Load.Bytes;
        TopicReplicas[broker.Index] += change;
    }
}
