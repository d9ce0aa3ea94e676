namespace ActorBroker.Metadata.Balancing;

/// <summary>Chooses preferred leaders among the replicas. The goals, by rank: leaders in total, traffic, leaders of each topic.</summary>
internal sealed class LeaderLeveler
{
    /// <summary>Smaller differences in traffic are noise.</summary>
    private const long ToleratedBytesPerSecond = 64 << 10;

    private readonly WorkingLayout layout;
    private readonly int[] leaders;
    private readonly long[] traffic;
    private readonly int[][] topicLeaders;
    private readonly FairShare share;

    /// <summary>A preferred leader that cannot lead for the moment keeps its place, so that it gets the partition back.</summary>
    private readonly WorkingPartition[] movable;

    public LeaderLeveler(WorkingLayout layout)
    {
        this.layout = layout;
        leaders = new int[layout.Brokers.Length];
        traffic = new long[leaders.Length];
        topicLeaders = Array.ConvertAll(layout.Topics, _ => new int[leaders.Length]);
        Array.ForEach(layout.Partitions, partition => Count(partition, 1));
        movable = Array.FindAll(layout.Partitions, static partition => partition.IsMovable && partition.CanBeLedBy(partition.Replicas[0]));
        var mean = layout.Brokers.Where(static broker => broker.IsActive)
            .Select(broker => traffic[broker.Index]).DefaultIfEmpty().Average();
        share = FairShare.Of(mean, 2 * layout.Options.Tolerance, ToleratedBytesPerSecond);
    }

    public void Vacate()
    {
        foreach (var partition in layout.Partitions)
        {
            if (layout.CurrentLeader(partition)?.Load.Availability != BrokerAvailability.Maintenance)
            {
                continue;
            }

            var successor = partition.Replicas.Where(partition.CanBeLedBy)
                .MinBy(broker => (broker != partition.Replicas[0], leaders[broker.Index], traffic[broker.Index]));
            if (successor is null || !partition.IsMovable)
            {
                partition.Obstacle = successor is null ? BalanceObstacle.NoInSyncReplica : BalanceObstacle.Pinned;
            }
            else
            {
                Transfer(partition, successor, MoveReason.Maintenance);
            }
        }
    }

    public void Level()
    {
        while (TransferSingly(spreadingOnly: true) || TransferSingly(spreadingOnly: false) || TransferAlongChains() || SwapAll())
        {
            // Steps that change more leaders run only when the simpler ones are exhausted.
        }

        foreach (var partition in movable.Where(partition => layout.CurrentLeader(partition) != partition.Replicas[0]))
        {
            partition.Prefer(partition.Replicas[0], partition.Reason ?? MoveReason.Leaders);
        }
    }

    private bool TransferSingly(bool spreadingOnly)
    {
        var changed = false;
        foreach (var partition in movable)
        {
            for (var i = 1; i < partition.Replicas.Length; i++)
            {
                var (from, to) = (partition.Replicas[0], partition.Replicas[i]);
                var countGain = leaders[from.Index] - leaders[to.Index] - 1;
                if (countGain < 0 || !partition.CanBeLedBy(to) || (spreadingOnly && SpreadGain(partition, to) <= 0))
                {
                    continue;
                }

                var reason =
                    countGain > 0 ? MoveReason.Leaders : Justify(from, to, partition.Load.BytesPerSecond, SpreadGain(partition, to));
                if (reason is not null)
                {
                    Transfer(partition, to, reason.Value);
                    changed = true;
                }
            }
        }

        return changed;
    }

    /// <summary>Passes leadership through intermediate brokers, where a busy and an idle broker share no partition.</summary>
    private bool TransferAlongChains()
    {
        var led = movable.ToLookup(static partition => partition.Replicas[0]);
        var fewest = layout.Brokers.Where(static broker => broker.IsActive).Min(broker => (int?)leaders[broker.Index]);
        var changed = false;
        foreach (var source in layout.Brokers.OrderByDescending(broker => leaders[broker.Index]))
        {
            while (leaders[source.Index] > fewest + 1 && TryChain(source, led))
            {
                changed = true;
            }
        }

        return changed;
    }

    /// <summary>Searches breadth first for a broker with at least two leaders fewer than the source.</summary>
    private bool TryChain(WorkingBroker source, ILookup<WorkingBroker, WorkingPartition> led)
    {
        var reachedBy = new WorkingPartition?[leaders.Length];
        var queue = new Queue<WorkingBroker>([source]);
        while (queue.TryDequeue(out var from))
        {
            foreach (var partition in led[from])
            {
                foreach (var to in partition.Replicas)
                {
                    if (to == source || reachedBy[to.Index] is not null || partition.Replicas[0] != from || !partition.CanBeLedBy(to))
                    {
                        continue;
                    }

                    reachedBy[to.Index] = partition;
                    queue.Enqueue(to);
                    if (leaders[to.Index] + 1 < leaders[source.Index])
                    {
                        TransferChain(to, reachedBy);
                        return true;
                    }
                }
            }
        }

        return false;
    }

    private void TransferChain(WorkingBroker end, WorkingPartition?[] reachedBy)
    {
        while (reachedBy[end.Index] is { } partition)
        {
            var previous = partition.Replicas[0];
            Transfer(partition, end, MoveReason.Leaders);
            end = previous;
        }
    }

    /// <summary>Exchanges leaders between pairs of brokers, which keeps their counts.</summary>
    private bool SwapAll()
    {
        var offers = movable
            .SelectMany(static partition => partition.Replicas.Skip(1).Where(partition.CanBeLedBy),
                static (partition, to) => (partition, to))
            .ToLookup(static offer => (From: offer.partition.Replicas[0].Index, To: offer.to.Index), static offer => offer.partition);
        var changed = false;
        foreach (var offered in offers)
        {
            var (from, to) = (layout.Brokers[offered.Key.From], layout.Brokers[offered.Key.To]);
            var returning = offers[(to.Index, from.Index)].OrderBy(static partition => partition.Load.BytesPerSecond).ToList();
            foreach (var sent in offered.OrderByDescending(static partition => partition.Load.BytesPerSecond))
            {
                changed |= sent.Replicas[0] == from && TrySwap(sent, to, returning);
            }
        }

        return changed;
    }

    /// <param name="returning">The partitions that could go the other way, the least busy first.</param>
    private bool TrySwap(WorkingPartition sent, WorkingBroker to, List<WorkingPartition> returning)
    {
        var from = sent.Replicas[0];
        var spreadGain = SpreadGain(sent, to);
        var isBusier = (long)share.Deviation(traffic[from.Index]) > (long)share.Deviation(traffic[to.Index]);
        foreach (var returned in returning)
        {
            var rate = sent.Load.BytesPerSecond - returned.Load.BytesPerSecond;
            if (spreadGain <= 0 && !(isBusier && rate > 0))
            {
                break;
            }

            if (returned.Replicas[0] == to
                && Justify(from, to, rate, sent.Topic == returned.Topic ? 0 : spreadGain + SpreadGain(returned, from)) is { } reason)
            {
                Transfer(sent, to, reason);
                Transfer(returned, from, reason);
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the reason for a step that leaves the counts as even as they are, or null if the step is not worthwhile.</summary>
    private MoveReason? Justify(WorkingBroker from, WorkingBroker to, long rate, int spreadGain)
    {
        var gain = share.Gain(traffic[from.Index], -rate) + share.Gain(traffic[to.Index], rate);

        // Rates fluctuate, so the gain must be significant next to both the shifted traffic and an average partition's.
        var threshold = Math.Max(Math.Abs(rate), share.Target / leaders[from.Index]) / 4;
        return gain > threshold ? MoveReason.Traffic : gain >= 0 && spreadGain > 0 ? MoveReason.Leaders : null;
    }

    private int SpreadGain(WorkingPartition partition, WorkingBroker to) =>
        topicLeaders[partition.Topic][partition.Replicas[0].Index] - topicLeaders[partition.Topic][to.Index] - 1;

    private void Transfer(WorkingPartition partition, WorkingBroker to, MoveReason reason)
    {
        Count(partition, -1);
        partition.Prefer(to, reason);
        Count(partition, 1);
    }

    private void Count(WorkingPartition partition, int change)
    {
        var leader = partition.Replicas[0].Index;
        leaders[leader] += change;
        traffic[leader] += change * partition.Load.BytesPerSecond;
        topicLeaders[partition.Topic][leader] += change;
    }
}
