using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Validates changes of broker modes and applies their consequences.</summary>
internal static class BrokerModeRules
{
    /// <summary>Returns why the cluster cannot use balancing yet, or null. No feature level needs to be finalised.</summary>
    /// <remarks>The first release with balancing is also the first that reports support for tiering.</remarks>
    public static string? SupportProblem(ClusterImage image) => FeatureDecisions.ProblemOfBrokers(image, Feature.TieringVersion, 1);

    /// <summary>Returns why a setting cannot have a value, or null. Ending a mode is always allowed.</summary>
    public static string? ProblemOf(ClusterImage image, string name, string? value)
    {
        if (name == BalancingOptions.EnabledConfig && bool.TryParse(value, out var isOn) && isOn && SupportProblem(image) is { } reason)
        {
            return $"Cannot set {name}: {reason}.";
        }

        if (!BrokerModes.IsConfig(name))
        {
            return null;
        }

        var listed = BrokerModes.Parse(image.ConfigOf(ConfigResource.AllBrokers).GetValueOrDefault(name));
        foreach (var id in BrokerModes.Parse(value).Except(listed))
        {
            if ((image.Brokers.ContainsKey(id) ? SupportProblem(image) : "it is not registered") is { } problem)
            {
                return $"Cannot add broker {id} to {name}: {problem}.";
            }
        }

        return null;
    }

    /// <summary>Rejects new replicas on draining brokers.</summary>
    public static Verdict CheckTargets(ClusterImage image, IEnumerable<NodeId> targets) =>
        image.Modes.Draining.Intersect(targets) is [var draining, ..]
            ? new Verdict(
                MetadataError.InvalidReplicaAssignment,
                $"Broker {draining} is being decommissioned and accepts no replicas. Choose another broker, or cancel the decommission.")
            : Verdict.Ok;

    /// <summary>Moves leaders off the brokers that entered maintenance, and back to those that left it.</summary>
    public static void OnChanged(Draft draft, BrokerModes before, PartitionRules rules)
    {
        foreach (var id in before.Draining.Except(draft.Image.Modes.Draining))
        {
            draft.SetConfig(BalancingLedger.Resource, BalancingLedger.DrainedKey(id), null);
        }

        var now = draft.Image.Modes.Maintenance;
        if (now.SetEquals(before.Maintenance))
        {
            return;
        }

        var returned = before.Maintenance.Except(now);
        var affected = PartitionRules.Where(draft.Image, one => now.Contains(one.Leader) || returned.Contains(one.Replicas[0]));
        foreach (var (topic, partition) in affected)
        {
            var change = rules.Change(draft, topic, partition);
            change.Election = LeaderElection.Preferred;
            draft.Add(change.Build());
        }
    }

    public static void OnUnregistered(Draft draft, BrokerImage broker)
    {
        var modes = draft.Image.Modes;
        if (modes.Draining.Contains(broker.Id) && !HasReplicas(draft.Image, broker.Id))
        {
            draft.SetConfig(BalancingLedger.Resource, BalancingLedger.DrainedKey(broker.Id), string.Join(',', broker.LogDirs));
        }

        draft.SetConfig(ConfigResource.AllBrokers, BrokerModes.DrainingConfig, BrokerModes.Format(modes.Draining.Remove(broker.Id)));
        draft.SetConfig(ConfigResource.AllBrokers, BrokerModes.MaintenanceConfig, BrokerModes.Format(modes.Maintenance.Remove(broker.Id)));
    }

    /// <summary>Keeps a decommissioned broker empty if it registers again. With new directories, it is a new broker.</summary>
    public static void OnRegistered(Draft draft, RegisterBroker broker)
    {
        var key = BalancingLedger.DrainedKey(broker.Id);
        if (draft.Image.ConfigOf(BalancingLedger.Resource).TryGetValue(key, out var drained))
        {
            var isSame = broker.LogDirs.Any(directory => drained.Contains(directory.ToString(), StringComparison.Ordinal));
            var draining = isSame ? draft.Image.Modes.Draining.Add(broker.Id) : draft.Image.Modes.Draining.Remove(broker.Id);
            draft.SetConfig(ConfigResource.AllBrokers, BrokerModes.DrainingConfig, BrokerModes.Format(draining));
            draft.SetConfig(BalancingLedger.Resource, key, isSame ? drained : null);
        }
    }

    /// <summary>Returns the decommissioned brokers that registered again and have stopped since.</summary>
    public static List<NodeId> Departed(Draft draft) => [.. draft.Image.Modes.Draining.Where(id =>
        draft.Image.Brokers.GetValueOrDefault(id) is { Fenced: true } && !draft.Sessions.IsAlive(id, draft.Now)
        && draft.Image.ConfigOf(BalancingLedger.Resource).ContainsKey(BalancingLedger.DrainedKey(id)) && !HasReplicas(draft.Image, id))];

    private static bool HasReplicas(ClusterImage image, NodeId broker) =>
        image.VisibleTopics.Any(topic => topic.Partitions.Exists(partition => partition.Replicas.Contains(broker)));
}
