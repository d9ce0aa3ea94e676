using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Metadata.Balancing;
using ActorBroker.Model;

namespace ActorBroker.Balancing;

/// <summary>Plans one request, and checks what the planner does not know about: the quorum, permissions and topic settings.</summary>
internal sealed class BalancePreviewer(KafkaAdmin admin, BalanceRequest request, ObservedCluster cluster)
{
    private readonly PlannerOptions options = new() { AllowFewerRacks = request.AllowFewerRacks };
    private readonly List<string> refusals = [];
    private readonly List<string> warnings = [];

    public async Task<BalancePreview> PreviewAsync(CancellationToken cancellation)
    {
        refusals.AddRange(request.Brokers.Except(cluster.Load.Brokers.Select(static broker => broker.Id)).Select(id =>
            $"Broker {id} is not registered and holds no replicas. The brokers are {string.Join(", ", cluster.Registered.Order())}."));
        if (cluster.HasHiddenTopics && request.Operation != BalanceOperation.ReplicationFactor)
        {
            refusals.Add("The brokers store topics that you are not authorized to describe. Use a principal with Describe on all topics.");
        }

        var plan = request.Operation switch
        {
            BalanceOperation.Rebalance => PlanRebalance(),
            BalanceOperation.Decommission when request.Brokers.Count == 0 => new BalancePlan([], [], []),
            BalanceOperation.Decommission => await PlanDecommissionAsync(cancellation),
            BalanceOperation.Maintenance => await PlanMaintenanceAsync(cancellation),
            _ => await PlanFactorAsync(cancellation),
        };

        // A rebalance improves what it can. The other operations promise a state.
        var isBestEffort = request is { Operation: BalanceOperation.Rebalance }
            or { Operation: BalanceOperation.Maintenance, AllowOffline: true };
        (isBestEffort ? warnings : refusals).AddRange(plan.Refusals.Select(static refusal => refusal.Message));
        var planned = plan.Moves.Select(static move => move.Partition).ToHashSet();
        var running = cluster.Running.Where(move => request.Operation switch
        {
            BalanceOperation.Rebalance => !request.LeadersOnly || planned.Contains(move.Partition),
            BalanceOperation.Decommission => move.Replicas.Intersect(request.Brokers).Any(),
            BalanceOperation.Maintenance => false,
            _ => request.Topics.Contains(move.Partition.Topic),
        });
        return new BalancePreview(request, plan, refusals, warnings, [.. running]);
    }

    private BalancePlan PlanRebalance()
    {
        warnings.AddRange(cluster.Load.Brokers.Where(static broker => broker.Availability == BrokerAvailability.Offline)
            .Select(static broker => $"Broker {broker.Id} is down and keeps its replicas. If it will not return, decommission it."));
        return request.LeadersOnly
            ? BalancePlanner.RebalanceLeaders(cluster.Load, options)
            : BalancePlanner.Rebalance(cluster.Load, options);
    }

    private async Task<BalancePlan> PlanDecommissionAsync(CancellationToken cancellation)
    {
        var load = cluster.LoadWith(request.Brokers, BrokerMode.Draining);
        if (load.Brokers.All(static broker => broker.Availability != BrokerAvailability.Active))
        {
            refusals.Add("No active broker would remain. Add a broker first.");
        }

        var quorum = await admin.DescribeQuorumAsync(cancellation);
        var remaining = quorum.Voters.Count(voter => !request.Brokers.Contains(voter.NodeId));
        if (VoterRemoval.Refusal(quorum, request.Brokers) is { } refusal)
        {
            refusals.Add(refusal);
        }
        else if (remaining < Math.Min(3, quorum.Voters.Count))
        {
            warnings.Add($"The metadata quorum shrinks to {remaining} voter(s) and then tolerates no controller failure.");
        }

        warnings.AddRange(
            from topic in await admin.Deletions.TryListAsync(cancellation)
            where topic.Brokers.Intersect(request.Brokers).Any()
            select $"The replicas of the deleted topic {topic.Name} are not moved. If it is still needed, undelete it first.");

        // Changing the leader of a partition that moves between other brokers would mean waiting for that move.
        var unrelated = cluster.Running.Where(move => !move.Replicas.Intersect(request.Brokers).Any())
            .Select(static move => move.Partition).ToHashSet();
        load = load with { Partitions = [.. load.Partitions.Select(one => one with { IsPinned = unrelated.Contains(one.Partition) })] };
        return BalancePlanner.Decommission(load, request.Brokers, options);
    }

    private async Task<BalancePlan> PlanMaintenanceAsync(CancellationToken cancellation)
    {
        refusals.AddRange(request.Brokers.Where(id => cluster.Modes.Of(new NodeId(id)) == BrokerMode.Draining)
            .Select(static id => $"Broker {id} is being decommissioned. Finish or cancel that first."));
        var load = cluster.LoadWith(request.Brokers, BrokerMode.Maintenance);
        var stopping = cluster.Modes.Maintenance.Select(static id => id.Value).Union(request.Brokers).ToList();
        var held = load.Partitions.Where(partition => partition.Replicas.Intersect(request.Brokers).Any()).ToList();
        var minIsr = await ReadMinIsrAsync(held.Select(static partition => partition.Partition.Topic), cancellation);
        var exposed = held.FindAll(partition => partition.Replicas.Except(partition.OutOfSync).Except(stopping).Count()
            < minIsr.GetValueOrDefault(partition.Partition.Topic, 1));
        if (exposed.Count > 0)
        {
            warnings.Add($"Stopping the brokers in maintenance takes {exposed.Count} partition(s) below min.insync.replicas, "
                + $"including {exposed[0].Partition}.");
        }

        var quorum = await admin.DescribeQuorumAsync(cancellation);
        if (quorum.Voters.Any(voter => request.Brokers.Contains(voter.NodeId)) && !quorum.HasMajorityWithout(stopping))
        {
            warnings.Add("Stopping the brokers in maintenance leaves the metadata quorum without a majority.");
        }

        // Leaders that had to stay on other brokers in maintenance were accepted by an earlier request.
        var plan = BalancePlanner.VacateLeaders(load);
        var led = held.Where(partition => request.Brokers.Contains(partition.Leader)).Select(static one => one.Partition).ToHashSet();
        return plan with { Refusals = [.. plan.Refusals.Where(refusal => led.Contains(refusal.Partition))] };
    }

    private async Task<BalancePlan> PlanFactorAsync(CancellationToken cancellation)
    {
        var factor = request.ReplicationFactor;
        var minIsr = await ReadMinIsrAsync(request.Topics, cancellation);
        var byTopic = cluster.Load.Partitions.ToLookup(static partition => partition.Partition.Topic);
        var load = cluster.Load;
        List<BalancePlan> plans = [];
        foreach (var topic in request.Topics)
        {
            var shrinks = byTopic[topic].Any(partition => partition.Replicas.Length > factor);
            if (!byTopic.Contains(topic))
            {
                refusals.Add($"Topic {topic} does not exist.");
            }
            else if (shrinks && !minIsr.ContainsKey(topic))
            {
                refusals.Add($"Failed to read min.insync.replicas of {topic}. Use a principal with DescribeConfigs on the topic.");
            }
            else if (shrinks && factor < minIsr[topic])
            {
                refusals.Add($"Topic {topic} has min.insync.replicas={minIsr[topic]}, above {factor}. Lower that setting first.");
            }

            plans.Add(BalancePlanner.ChangeReplicationFactor(load, topic, factor, options));
            load = load.After(plans[^1].Moves);
        }

        return new BalancePlan(
            [.. plans.SelectMany(static plan => plan.Moves)],
            [.. plans.SelectMany(static plan => plan.Refusals)],
            plans is [] ? [] : [.. plans[0].Brokers.Zip(plans[^1].Brokers, static (first, last) => first with { After = last.After })]);
    }

    /// <summary>Omits the topics whose settings cannot be read.</summary>
    private async Task<Dictionary<string, int>> ReadMinIsrAsync(IEnumerable<string> topics, CancellationToken cancellation) =>
        (await admin.DescribeConfigsAsync(topics.Distinct().Select(ConfigResource.Topic), ["min.insync.replicas"], false, cancellation))
        .Where(static topic => topic.Entries is [{ Value: not null }])
        .ToDictionary(
            static topic => topic.Resource.Name, static topic => int.Parse(topic.Entries[0].Value!, CultureInfo.InvariantCulture));
}
