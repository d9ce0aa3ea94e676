using System.Collections.Immutable;

namespace ActorBroker.Metadata.Balancing;

/// <summary>The layout that the planner changes step by step. The plan is its difference from the input.</summary>
internal sealed class WorkingLayout
{
    /// <summary>
    /// Partitions below this fraction of the mean size are spread by count only. Otherwise a broker with one large replica too
    /// many would lose all its small replicas for almost no gain.
    /// </summary>
    private const double NegligibleSize = 0.02;

    private readonly ClusterLoad cluster;
    private readonly Dictionary<int, WorkingBroker> byId;

    public WorkingLayout(ClusterLoad cluster, PlannerOptions? options)
    {
        this.cluster = cluster;
        Options = options ?? PlannerOptions.Default;
        var unlisted = cluster.Partitions.SelectMany(static partition => partition.Replicas)
            .Except(cluster.Brokers.Select(static broker => broker.Id))
            .Select(static id => new BrokerLoad(id, null, BrokerAvailability.Offline));
        var loads = cluster.Brokers.Concat(unlisted).OrderBy(static broker => broker.Id).ToList();
        Brokers = [.. loads.Select((load, index) => new WorkingBroker(
            load, index, load.Rack is null ? index : loads.FindIndex(other => other.Rack == load.Rack), Options.MaxDiskUse))];
        Open = Array.FindAll(Brokers, static broker => broker.IsOpen);
        byId = Brokers.ToDictionary(static broker => broker.Load.Id);

        var negligible = NegligibleSize * cluster.Partitions.Sum(static partition => partition.Bytes) / cluster.Partitions.Count;
        Topics = [.. cluster.Partitions.GroupBy(static partition => partition.Partition.Topic)
            .OrderByDescending(static topic => topic.Max(static partition => partition.Bytes))
            .ThenBy(static topic => topic.Key, StringComparer.Ordinal)
            .Select((topic, index) => CreateTopic(topic, index, negligible))];
        Partitions = [.. Topics.SelectMany(static topic => topic).OrderByDescending(static partition => partition.Load.Bytes)];
        UpdateShares();
    }

    public PlannerOptions Options { get; }

    public WorkingBroker[] Brokers { get; }

    /// <summary>Gets the brokers that accept replicas.</summary>
    public WorkingBroker[] Open { get; }

    /// <summary>Gets the partitions of each topic.</summary>
    public WorkingPartition[][] Topics { get; }

    /// <summary>Gets all partitions, the largest first, so that the small ones fill the remaining gaps.</summary>
    public WorkingPartition[] Partitions { get; }

    public WorkingBroker? CurrentLeader(WorkingPartition partition) => byId.GetValueOrDefault(partition.Load.Leader);

    /// <summary>Divides the open brokers' data among them: by capacity if all capacities are known, otherwise equally.</summary>
    public void UpdateShares()
    {
        var byCapacity = Array.TrueForAll(Open, static broker => broker.Load.CapacityBytes > 0);
        var perUnit = Open.Sum(static broker => broker.Weight) / Math.Max(1, Open.Sum(Size));
        foreach (var broker in Brokers)
        {
            broker.Share = FairShare.Of(perUnit * Size(broker), Options.Tolerance, Options.ToleratedBytes);
        }

        double Size(WorkingBroker broker) => byCapacity ? broker.Load.CapacityBytes ?? 0 : 1;
    }

    public BalancePlan ToPlan()
    {
        var ordered = Topics.OrderBy(static topic => topic[0].Load.Partition.Topic, StringComparer.Ordinal)
            .SelectMany(static topic => topic).ToList();
        var moves = ordered.Select(ToMove).OfType<BalanceMove>().OrderBy(static move => move.Reason).ToList();
        var (before, after) = (Totals(cluster), Totals(cluster.After(moves)));
        return new BalancePlan(
            moves,
            [.. ordered.Select(ToRefusal).OfType<BalanceRefusal>()],
            [.. Brokers.Select(broker => new BrokerBalance(broker.Load, before[broker.Index], after[broker.Index]))]);
    }

    private WorkingPartition[] CreateTopic(IEnumerable<PartitionLoad> partitions, int index, double negligibleBytes)
    {
        var counts = new int[Brokers.Length];
        return [.. partitions.OrderBy(static load => load.Partition.Partition).Select(load => new WorkingPartition(
            load, [.. load.Replicas.Select(id => byId[id])], index, counts, load.Bytes < negligibleBytes ? 0 : load.Bytes))];
    }

    private static BalanceMove? ToMove(WorkingPartition partition)
    {
        if (partition.Reason is not { } reason)
        {
            return null;
        }

        var (load, replicas) = (partition.Load, partition.Replicas);
        ImmutableArray<int> to = [.. replicas.Select(static broker => broker.Load.Id)];
        var leader = !partition.CanBeLedBy(replicas[0]) && to.Contains(load.Leader)
            ? load.Leader
            : (Array.Find(replicas, partition.CanBeLedBy) ?? Array.Find(replicas, partition.IsInSync) ?? replicas[0]).Load.Id;
        var copies = replicas.Count(broker => !partition.WasOn(broker));
        if (copies == 0 && to.Length == load.Replicas.Length)
        {
            // Later steps may have undone earlier ones.
            if (to[0] == load.Replicas[0] && leader == load.Leader)
            {
                return null;
            }

            reason = reason is MoveReason.Maintenance or MoveReason.Traffic ? reason : MoveReason.Leaders;
        }

        return new BalanceMove(load.Partition, load.Replicas, to, leader, copies * load.Bytes, reason);
    }

    private BalanceRefusal? ToRefusal(WorkingPartition partition)
    {
        var name = partition.Load.Partition;
        return partition.Obstacle is not { } obstacle ? null : new BalanceRefusal(name, obstacle, obstacle switch
        {
            BalanceObstacle.TooFewBrokers =>
                $"{name} needs another replica, but every available broker already holds one. "
                + Advise(partition, "add a broker", "use a lower replication factor"),
            BalanceObstacle.TooFewRacks =>
                $"{name} would span fewer racks than it does now. "
                + Advise(partition, "add a broker in the same rack or a new one", "use a lower replication factor"),
            BalanceObstacle.NoCapacity =>
                $"{name} ({partition.Load.Bytes} bytes) would fill every eligible broker beyond {Options.MaxDiskUse * 100:0}% of its disk. "
                + Advise(partition, "free some space", "add a broker"),
            BalanceObstacle.NoInSyncReplica when partition.Load.Leader < 0 =>
                $"{name} has no leader to copy from. Start one of its brokers ({string.Join(", ", partition.Load.Replicas)}).",
            BalanceObstacle.NoInSyncReplica =>
                $"{name} has no other in-sync replica that can lead. Wait for a replica to catch up, or raise the replication factor.",
            _ => $"{name} is being reassigned. Wait for the reassignment to complete, or cancel it.",
        });
    }

    /// <summary>Returns a sentence of remedies. Returning an existing broker to service is the cheapest, so it comes first.</summary>
    private string Advise(WorkingPartition partition, string remedy, string lastResort)
    {
        var spare = Brokers.Where(broker => !broker.IsOpen && !broker.IsLeaving && !partition.IsOn(broker));
        if (partition.Obstacle == BalanceObstacle.TooFewRacks)
        {
            spare = spare.Where(broker => !partition.Replicas.Any(replica => !replica.IsLeaving && replica.Rack == broker.Rack));
        }

        var steps = from broker in spare
                    group broker.Load.Id by broker.Load.Availability switch
                    {
                        BrokerAvailability.Maintenance => "end the maintenance of",
                        BrokerAvailability.Offline => "start",
                        _ => "uncordon a log directory of",
                    } into ids
                    select $"{ids.Key} broker(s) {string.Join(", ", ids)}";
        var text = string.Join(", ", steps.Append(remedy));
        return $"{char.ToUpperInvariant(text[0])}{text[1..]}, or {lastResort}.";
    }

    private BrokerTotals[] Totals(ClusterLoad state)
    {
        var totals = new BrokerTotals[Brokers.Length];
        foreach (var partition in state.Partitions)
        {
            foreach (var id in partition.Replicas)
            {
                ref var sum = ref totals[byId[id].Index];
                var led = id == partition.Leader ? 1 : 0;
                sum = new(
                    sum.Replicas + 1, sum.Leaders + led, sum.Bytes + partition.Bytes, sum.BytesPerSecond + (led * partition.BytesPerSecond));
            }
        }

        return totals;
    }
}
