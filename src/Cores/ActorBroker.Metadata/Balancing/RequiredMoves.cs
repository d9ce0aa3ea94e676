namespace ActorBroker.Metadata.Balancing;

/// <summary>The steps that hard constraints demand. Each public method returns whether it changed the layout.</summary>
internal sealed class RequiredMoves(WorkingLayout layout)
{
    public bool Evacuate(IReadOnlyList<int>? only = null)
    {
        var changed = false;
        foreach (var partition in layout.Partitions)
        {
            partition.Obstacle = null;
            foreach (var from in partition.Replicas)
            {
                var mustLeave = from.IsLeaving && (only is null || only.Contains(from.Load.Id));
                if (mustLeave && RequireMovable(partition) && RequireTarget(partition, from) is { } to)
                {
                    partition.Move(from, to, from.Load.Availability == BrokerAvailability.Lost ? MoveReason.LostBroker : MoveReason.Drain);
                    changed = true;
                }
            }
        }

        return changed;
    }

    public bool SpreadRacks()
    {
        var changed = false;
        foreach (var partition in layout.Partitions.Where(static partition => partition.IsMovable))
        {
            var crowded = partition.Replicas.Where(broker => broker.IsActive && partition.InRackOf(broker, broker) > 0)
                .MaxBy(broker => (partition.InRackOf(broker, broker), broker.Fullness));
            if (crowded is not null && BestTarget(partition, crowded) is { } to
                && partition.InRackOf(to, crowded) < partition.InRackOf(crowded, crowded))
            {
                partition.Move(crowded, to, MoveReason.Rack);
                changed = true;
            }
        }

        return changed;
    }

    public bool RelieveFullDisks()
    {
        var changed = false;
        foreach (var from in layout.Brokers.Where(static broker => broker.IsActive && broker.FreeBytes < 0))
        {
            // First the largest replicas that do not overshoot, then the smallest that frees the rest.
            var held = layout.Partitions.Where(partition => partition.IsMovable && partition.Load.Bytes > 0 && partition.IsOn(from));
            var candidates = held.Where(partition => partition.Weight > 0 && partition.Load.Bytes <= -from.FreeBytes)
                .Concat(held.OrderBy(static partition => (partition.Weight == 0, partition.Load.Bytes)));
            foreach (var partition in candidates.TakeWhile(_ => from.FreeBytes < 0))
            {
                if (BestTarget(partition, from) is { } to && partition.CanMove(from, to))
                {
                    partition.Move(from, to, MoveReason.FullDisk);
                    changed = true;
                }
            }
        }

        return changed;
    }

    public bool Resize(string topic, int factor)
    {
        var changed = false;
        foreach (var partition in layout.Partitions.Where(partition => partition.Load.Partition.Topic == topic))
        {
            partition.Obstacle = null;
            while (partition.Replicas.Length < factor && RequireMovable(partition) && RequireTarget(partition, null) is { } to)
            {
                partition.Add(to);
                changed = true;
            }

            while (partition.Replicas.Length > factor && RequireMovable(partition))
            {
                partition.Remove(MostDispensable(partition));
                changed = true;
            }
        }

        return changed;
    }

    private static WorkingBroker MostDispensable(WorkingPartition partition) => partition.Replicas.MaxBy(broker => (
        !partition.IsInSync(broker),
        broker.IsLeaving,
        partition.InRackOf(broker, broker),
        broker.Load.Id != partition.Load.Leader,
        partition.TopicReplicas[broker.Index],
        broker.Fullness))!;

    private static bool RequireMovable(WorkingPartition partition)
    {
        if (!partition.IsMovable)
        {
            partition.Obstacle = partition.Load.Leader < 0 ? BalanceObstacle.NoInSyncReplica : BalanceObstacle.Pinned;
        }

        return partition.IsMovable;
    }

    /// <summary>Returns the broker for a replica that must be placed, or records the obstacle and returns null.</summary>
    private WorkingBroker? RequireTarget(WorkingPartition partition, WorkingBroker? from)
    {
        if (BestTarget(partition, from) is not { } to)
        {
            partition.Obstacle = Array.TrueForAll(layout.Open, partition.IsOn) ? BalanceObstacle.TooFewBrokers : BalanceObstacle.NoCapacity;
            return null;
        }

        if (layout.Options.AllowFewerRacks || partition.InRackOf(to, from) == 0 || (from is not null && partition.InRackOf(from, from) > 0))
        {
            return to;
        }

        var hasUnusedRack = Array.Exists(layout.Open, broker => partition.InRackOf(broker, from) == 0);
        if (from is null && !hasUnusedRack)
        {
            return to;
        }

        partition.Obstacle = hasUnusedRack ? BalanceObstacle.NoCapacity : BalanceObstacle.TooFewRacks;
        return null;
    }

    private WorkingBroker? BestTarget(WorkingPartition partition, WorkingBroker? from)
    {
        WorkingBroker? best = null;
        (int, int, double, int) bestRank = default;
        foreach (var to in layout.Open)
        {
            if (partition.Load.Bytes > to.FreeBytes || partition.IsOn(to))
            {
                continue;
            }

            var rank =
                (partition.InRackOf(to, from), partition.TopicReplicas[to.Index], partition.Weight > 0 ? to.Fullness : 0, to.Replicas);
            if (best is null || rank.CompareTo(bestRank) < 0)
            {
                (best, bestRank) = (to, rank);
            }
        }

        return best;
    }
}
