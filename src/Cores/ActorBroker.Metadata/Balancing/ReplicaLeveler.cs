namespace ActorBroker.Metadata.Balancing;

/// <summary>Evens out the open brokers. The goals, by rank: disk use, replicas of each topic, replicas in total.</summary>
internal sealed class ReplicaLeveler
{
    /// <summary>The number of acceptable moves that are compared for one step, and of a broker's replicas tried in swaps.</summary>
    private const int MaxCandidates = 32;

    /// <summary>A step for disk use may copy at most this many bytes for each byte of imbalance that it removes.</summary>
    private const int MaxBytesPerGain = 10;

    private readonly WorkingLayout layout;
    private readonly Func<WorkingPartition, WorkingBroker, bool> mayLeave;
    private readonly int toleratedReplicas;

    /// <summary>The replicas on each broker that the current pass may move.</summary>
    private readonly List<WorkingPartition>[] held;

    /// <summary>Where the next search of each list starts, so that rejected replicas are not tried first again.</summary>
    private readonly int[] cursors;

    private ReplicaLeveler(WorkingLayout layout, Func<WorkingPartition, WorkingBroker, bool> mayLeave)
    {
        (this.layout, this.mayLeave) = (layout, mayLeave);
        held = Array.ConvertAll(layout.Brokers, static _ => new List<WorkingPartition>());
        cursors = new int[held.Length];
        var meanReplicas = layout.Open.Sum(static broker => broker.Replicas) / Math.Max(1, layout.Open.Length);
        toleratedReplicas = Math.Max(1, (int)(2 * layout.Options.Tolerance * meanReplicas));
        layout.UpdateShares();
    }

    /// <summary>Finds better targets for the replicas that move anyway, which copies no more bytes. Returns whether any changed.</summary>
    public static bool Redirect(WorkingLayout layout) =>
        new ReplicaLeveler(layout, static (partition, broker) => !partition.WasOn(broker)).Pass();

    /// <summary>Makes one pass over all replicas. Returns whether any moved.</summary>
    public static bool Improve(WorkingLayout layout) => new ReplicaLeveler(layout, static (_, _) => true).Pass();

    /// <summary>Makes one pass over all replicas except the preferred leaders. Returns whether any moved.</summary>
    public static bool ImproveFollowers(WorkingLayout layout) =>
        new ReplicaLeveler(layout, static (partition, broker) => partition.Replicas[0] != broker).Pass();

    private bool Pass()
    {
        // Topics go first: those moves usually even out the disks too, so that one copy serves both goals.
        var changed = false;
        foreach (var topic in layout.Topics)
        {
            var counts = topic[0].TopicReplicas;
            if (topic.Length > 1 && IsUneven(counts))
            {
                changed |= Level(topic, MoveReason.TopicSpread, broker => counts[broker.Index], tolerated: 1);
            }
        }

        changed |= Level(layout.Partitions, MoveReason.DiskUse, static broker => (long)broker.Fullness, tolerated: 0);
        changed |= Level(layout.Partitions, MoveReason.ReplicaCount, static broker => broker.Replicas, toleratedReplicas);
        return changed || SwapAll();
    }

    private bool IsUneven(int[] counts) =>
        layout.Open.Length > 1 && layout.Open.Max(broker => counts[broker.Index]) - layout.Open.Min(broker => counts[broker.Index]) > 1;

    private void Collect(WorkingPartition[] partitions)
    {
        Array.ForEach(held, static list => list.Clear());
        foreach (var partition in partitions)
        {
            foreach (var broker in partition.Replicas)
            {
                if (partition.IsMovable && mayLeave(partition, broker))
                {
                    held[broker.Index].Add(partition);
                }
            }
        }
    }

    /// <summary>Repeatedly moves a replica from the highest broker to the lowest broker that can accept one.</summary>
    private bool Level(WorkingPartition[] partitions, MoveReason goal, Func<WorkingBroker, long> height, int tolerated)
    {
        Collect(partitions);
        var byWeight = Array.Exists(partitions, static partition => partition.Weight > 0);
        var order = Comparer<WorkingBroker>.Create((a, b) =>
            height(a) != height(b) ? height(a).CompareTo(height(b))
            : byWeight && a.Fullness != b.Fullness ? a.Fullness.CompareTo(b.Fullness)
            : (a.Replicas, a.Index).CompareTo((b.Replicas, b.Index)));
        var ranked = layout.Open.Order(order).ToList();
        var changed = false;
        while (ranked.Count > 1)
        {
            var from = ranked[^1];
            ranked.RemoveAt(ranked.Count - 1);
            for (var i = 0; i < ranked.Count && held[from.Index].Count > 0 && height(from) - height(ranked[i]) > tolerated; i++)
            {
                var to = ranked[i];
                if (TryMove(from, to, goal))
                {
                    ranked.RemoveAt(i);
                    ranked.Insert(~ranked.BinarySearch(to, order), to);
                    ranked.Insert(~ranked.BinarySearch(from, order), from);
                    changed = true;
                    break;
                }
            }
        }

        return changed;
    }

    private bool TryMove(WorkingBroker from, WorkingBroker to, MoveReason goal)
    {
        var candidates = held[from.Index];
        ref var cursor = ref cursors[from.Index];
        var (best, bestRank) = (-1, default((int, int, double)));
        for (var (tried, found) = (0, 0); tried < candidates.Count && found < MaxCandidates; tried++)
        {
            cursor = cursor + 1 < candidates.Count ? cursor + 1 : 0;
            var partition = candidates[cursor];
            if (partition.CanMove(from, to) && Serves(goal, partition, from, to))
            {
                found++;
                var rank = Rank(goal, partition, from, to);
                if (best < 0 || rank.CompareTo(bestRank) < 0)
                {
                    (best, bestRank) = (cursor, rank);
                }
            }
        }

        if (best < 0)
        {
            return false;
        }

        candidates[best].Move(from, to, goal);
        held[to.Index].Add(candidates[best]);
        candidates[best] = candidates[^1];
        candidates.RemoveAt(candidates.Count - 1);
        return true;
    }

    private static bool Serves(MoveReason goal, WorkingPartition partition, WorkingBroker from, WorkingBroker to) =>
        goal == MoveReason.DiskUse
        ? DiskGain(from, to, partition.Weight) > partition.Weight / MaxBytesPerGain
        : partition.SpreadGain(from, to) >= 0 && DiskGain(from, to, partition.Weight) >= 0;

    /// <summary>Orders acceptable moves, the best first: by added copies, by the effect on the topic, then by size.</summary>
    private static (int, int, double) Rank(MoveReason goal, WorkingPartition partition, WorkingBroker from, WorkingBroker to)
    {
        // The ideal size closes the gap in bytes with the same number of moves that closes the gap in replicas.
        var missingBytes = Math.Min(from.Weight - from.Share.Target, to.Share.Target - to.Weight);
        var missingReplicas = goal == MoveReason.DiskUse ? 1 : Math.Max(1, (from.Replicas - to.Replicas) / 2);
        var idealBytes = (double)Math.Max(0, missingBytes) / missingReplicas;
        return (partition.AddedCopies(from, to), -Math.Sign(partition.SpreadGain(from, to)), Math.Abs(partition.Load.Bytes - idealBytes));
    }

    private static Int128 DiskGain(WorkingBroker from, WorkingBroker to, long weight) =>
        from.Share.Gain(from.Weight, -weight) + to.Share.Gain(to.Weight, weight);

    /// <summary>Exchanges replicas that are too large to move singly. Only each broker's largest replicas are tried.</summary>
    private bool SwapAll()
    {
        // Exchanging empty replicas of one topic changes nothing, and every new topic would compare all pairs of brokers.
        if (layout.Topics.Length == 1 && Array.TrueForAll(layout.Partitions, static partition => partition.Weight == 0))
        {
            return false;
        }

        Collect(layout.Partitions);
        var changed = false;
        var ranked = layout.Open.Where(broker => held[broker.Index].Count > 0).OrderBy(static broker => broker.Fullness).ToList();
        for (var high = ranked.Count - 1; high > 0; high--)
        {
            for (var low = 0; low < high; low++)
            {
                changed |= TrySwap(ranked[high], ranked[low]);
            }
        }

        return changed;
    }

    private bool TrySwap(WorkingBroker high, WorkingBroker low)
    {
        var disksDiffer = (long)high.Fullness > (long)low.Fullness;
        if ((!disksDiffer && layout.Topics.Length == 1) || Candidates(low, high) is not [_, ..] returning)
        {
            return false;
        }

        (WorkingPartition Sent, WorkingPartition Returned, MoveReason Goal, (int, int, Int128) Rank)? best = null;
        foreach (var sent in Candidates(high, low))
        {
            foreach (var returned in returning)
            {
                var gain = DiskGain(high, low, sent.Weight - returned.Weight);
                var spread = sent.Topic == returned.Topic ? 0 : sent.SpreadGain(high, low) + returned.SpreadGain(low, high);
                var evensDisks = gain > (sent.Weight + returned.Weight) / MaxBytesPerGain;
                if (evensDisks || (gain >= 0 && spread > 1))
                {
                    var rank = (sent.AddedCopies(high, low) + returned.AddedCopies(low, high), -spread, -gain);
                    if (best is null || rank.CompareTo(best.Value.Rank) < 0)
                    {
                        best = (sent, returned, evensDisks ? MoveReason.DiskUse : MoveReason.TopicSpread, rank);
                    }
                }
            }
        }

        if (best is not { } swap)
        {
            return false;
        }

        swap.Sent.Move(high, low, swap.Goal);
        swap.Returned.Move(low, high, swap.Goal);
        held[high.Index].Remove(swap.Sent);
        held[low.Index].Remove(swap.Returned);
        return true;

        List<WorkingPartition> Candidates(WorkingBroker from, WorkingBroker to) => [.. held[from.Index].Take(MaxCandidates)
            .Where(partition => (disksDiffer || partition.SpreadGain(from, to) > 0) && partition.CanMove(from, to))];
    }
}
