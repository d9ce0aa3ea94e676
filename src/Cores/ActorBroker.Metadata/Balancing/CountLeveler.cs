namespace ActorBroker.Metadata.Balancing;

/// <summary>Evens out the replica counts of the open brokers to a difference of one, as far as racks and disks allow.</summary>
/// <remarks>
/// Where racks forbid a direct move, a chain of moves passes a replica through other brokers. Every chain lowers the sum of the squared
/// counts, so the search ends.
/// </remarks>
internal sealed class CountLeveler(WorkingLayout layout)
{
    /// <summary>How far above its share of the data a broker may end for the sake of an even count.</summary>
    private const double MaxExcess = 0.25;

    private readonly List<WorkingPartition>[] held = Array.ConvertAll(layout.Brokers, static _ => new List<WorkingPartition>());

    /// <summary>Returns whether any replica moved.</summary>
    public bool Level()
    {
        layout.UpdateShares();
        foreach (var partition in layout.Partitions.Where(static partition => partition.IsMovable))
        {
            Array.ForEach(partition.Replicas, broker => held[broker.Index].Add(partition));
        }

        var changed = false;
        while (Pass())
        {
            changed = true;
        }

        return changed;
    }

    private bool Pass()
    {
        var changed = false;
        var sources = layout.Open.ToList();
        while (sources.MaxBy(static broker => broker.Replicas) is { } source)
        {
            if (FindChain(source) is not { } chain)
            {
                sources.Remove(source);
                continue;
            }

            foreach (var (partition, from, to) in chain)
            {
                partition.Move(from, to, MoveReason.ReplicaCount);
                held[from.Index].Remove(partition);
                held[to.Index].Add(partition);
            }

            changed = true;
        }

        return changed;
    }

    /// <summary>Returns the shortest chain that ends at a broker with at least two replicas fewer, or null.</summary>
    private List<Hop>? FindChain(WorkingBroker source)
    {
        var unreached = layout.Open.Where(broker => broker != source).OrderBy(static broker => broker.Replicas).ToList();
        var chains = new Queue<List<Hop>>([[]]);
        while (unreached.Count > 0 && source.Replicas - unreached[0].Replicas > 1 && chains.TryDequeue(out var chain))
        {
            var from = chain.Count == 0 ? source : chain[^1].To;
            foreach (var to in unreached.ToList())
            {
                if (BestReplica(from, to, chain) is not { } partition)
                {
                    continue;
                }

                List<Hop> longer = [.. chain, new(partition, from, to)];
                if (source.Replicas - to.Replicas > 1)
                {
                    return longer;
                }

                unreached.Remove(to);
                chains.Enqueue(longer);
            }
        }

        return null;
    }

    /// <summary>Prefers a replica that is copied anyway, then one whose topic gains, and then the smallest.</summary>
    private WorkingPartition? BestReplica(WorkingBroker from, WorkingBroker to, List<Hop> chain) => held[from.Index]
        .Where(partition => partition.CanMove(from, to) && KeepsDisksEven(partition.Weight, from, to))
        .Where(partition => !chain.Exists(hop => hop.Partition == partition))
        .MinBy(partition => (partition.AddedCopies(from, to), -Math.Sign(partition.SpreadGain(from, to)), partition.Load.Bytes));

    /// <summary>Brokers with disks of different sizes are meant to have different counts, so they get no excess.</summary>
    private static bool KeepsDisksEven(long weight, WorkingBroker from, WorkingBroker to) =>
        from.Share.Gain(from.Weight, -weight) + to.Share.Gain(to.Weight, weight) >= 0
        || (Math.Abs(from.Share.Target - to.Share.Target) <= to.Share.Band
            && to.Weight + weight <= (to.Share.Target * (1 + MaxExcess)) + to.Share.Band);

    private readonly record struct Hop(WorkingPartition Partition, WorkingBroker From, WorkingBroker To);
}
