using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Balancing;

/// <summary>Decides where replicas and leaders belong. The same input always gives the same plan.</summary>
/// <remarks>
/// The planner is a local search over ranked goals. Every step improves one goal and harms none of a higher rank, so the search
/// ends. Whether a step is acceptable depends only on the current layout, so planning again after a plan has run finds no step.
/// The original layout only selects the cheapest of the acceptable steps.
/// </remarks>
internal static class BalancePlanner
{
    /// <summary>Empties draining and lost brokers, repairs racks and full disks, and evens out the cluster.</summary>
    public static BalancePlan Rebalance(ClusterLoad cluster, PlannerOptions? options = null)
    {
        var layout = new WorkingLayout(cluster, options);
        var required = new RequiredMoves(layout);
        while (required.Evacuate() | required.SpreadRacks() | required.RelieveFullDisks()
            | ReplicaLeveler.Redirect(layout) | ReplicaLeveler.Improve(layout))
        {
            // A move can free the space that an earlier step needed.
        }

        new LeaderLeveler(layout).Level();
        return layout.ToPlan();
    }

    /// <summary>Spreads partitions over the brokers that an operator chose, even if those span fewer racks.</summary>
    public static BalancePlan SpreadOver(IReadOnlyList<BrokerLoad> brokers, IReadOnlyList<PartitionLoad> partitions)
    {
        var others = partitions.SelectMany(static partition => partition.Replicas).Except(brokers.Select(static broker => broker.Id))
            .Select(static id => new BrokerLoad(id, null, BrokerAvailability.Draining));
        return Rebalance(new ClusterLoad([.. brokers, .. others], partitions), new PlannerOptions { AllowFewerRacks = true });
    }

    /// <summary>Empties draining and lost brokers and copies nothing else. If any replica moves, leaders are evened out too.</summary>
    public static BalancePlan Drain(ClusterLoad cluster, PlannerOptions? options = null)
    {
        var layout = new WorkingLayout(cluster, options);
        if (Evacuate(layout, only: null))
        {
            new LeaderLeveler(layout).Level();
        }

        return layout.ToPlan();
    }

    /// <summary>
    /// Empties the given draining or lost brokers, and evens out the replica counts of the others. A drain alone cannot: a broker that
    /// shares many partitions with a leaving one can accept few of its replicas.
    /// </summary>
    public static BalancePlan Decommission(ClusterLoad cluster, IReadOnlyList<int> brokers, PlannerOptions? options = null)
    {
        var layout = new WorkingLayout(cluster, options);
        if (Evacuate(layout, brokers) | new CountLeveler(layout).Level())
        {
            new LeaderLeveler(layout).Level();
        }

        return layout.ToPlan();
    }

    /// <summary>Moves leaders off the brokers in maintenance. Copies nothing.</summary>
    public static BalancePlan VacateLeaders(ClusterLoad cluster)
    {
        var layout = new WorkingLayout(cluster, null);
        new LeaderLeveler(layout).Vacate();
        return layout.ToPlan();
    }

    /// <summary>Evens out leaders and traffic. Copies nothing.</summary>
    public static BalancePlan RebalanceLeaders(ClusterLoad cluster, PlannerOptions? options = null)
    {
        var layout = new WorkingLayout(cluster, options);
        new LeaderLeveler(layout).Level();
        return layout.ToPlan();
    }

    /// <summary>Adds or removes replicas of one topic. The caller checks the factor against <c>min.insync.replicas</c>.</summary>
    public static BalancePlan ChangeReplicationFactor(ClusterLoad cluster, string topic, int factor, PlannerOptions? options = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(factor);
        var layout = new WorkingLayout(cluster, options);
        var required = new RequiredMoves(layout);
        while (required.Resize(topic, factor) | ReplicaLeveler.Redirect(layout))
        {
            // Redirecting a new replica can free the space that another one needed.
        }

        return layout.ToPlan();
    }

    /// <summary>Returns the replicas of new partitions. Inactive brokers are used only if needed, and never as leaders.</summary>
    /// <param name="brokers">At least <paramref name="factor"/> brokers, of which at least one is active.</param>
    /// <param name="start">The position of the first leader. Advancing it with every partition spreads small topics.</param>
    public static IEnumerable<ImmutableArray<int>> Place(IReadOnlyList<BrokerLoad> brokers, int count, int factor, int start)
    {
        var ring = new BrokerRing(brokers);
        var striped = Enumerable.Range(start, count).Select(position => ring.ReplicasAt(position, factor));
        if (count == 1 || factor == 1 || factor >= ring.ActiveCount)
        {
            return striped;
        }

        // An incomplete round, or racks of different sizes, leave the followers uneven. The search breaks ties by id, so the
        // brokers are renumbered: otherwise the same ones would get the spare replicas of every topic.
        var order = ring.From(start + (start / ring.ActiveCount));
        var numbers = order.Index().ToDictionary(static entry => entry.Item.Id, static entry => entry.Index);
        var cluster = new ClusterLoad(
            [.. order.Select(static (broker, number) => broker with { Id = number })],
            [.. striped.Select((ids, index) => new PartitionLoad(new TopicPartition("", index), [.. ids.Select(id => numbers[id])], 0))]);
        var layout = new WorkingLayout(cluster, null);
        while (ReplicaLeveler.ImproveFollowers(layout))
        {
            // The leaders stay in the ring's order, which the next topic continues.
        }

        return layout.Partitions.Select(partition => partition.Replicas.Select(broker => order[broker.Index].Id).ToImmutableArray());
    }

    private static bool Evacuate(WorkingLayout layout, IReadOnlyList<int>? only)
    {
        var required = new RequiredMoves(layout);
        var moved = false;
        while (required.Evacuate(only) | ReplicaLeveler.Redirect(layout))
        {
            moved = true;
        }

        return moved;
    }
}
