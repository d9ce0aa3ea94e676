using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Validates changes of broker modes and applies their consequences.</summary>
internal static class BrokerModeRules
{
    /// <summary>The log directory ids of a decommissioned broker. It is set only while that broker is unregistered.</summary>
    private const string DrainedDirsConfig = "balancing.drained.log.dirs";

    /// <summary>Returns why the cluster cannot use balancing yet, or null. No feature level needs to be finalised.</summary>
    /// <remarks>The first release with balancing is also the first that reports support for tiering.</remarks>
    public static string? SupportProblem(ClusterImage image) => FeatureDecisions.ProblemOfBrokers(image, Feature.TieringVersion, 1);

    /// <summary>Returns why a setting cannot have a value, or null. Ending a mode is always allowed.</summary>
    public static string? ProblemOf(ClusterImage image, string name, string? value)
    {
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
    public static void MoveLeaders(Draft draft, BrokerModes before, PartitionRules rules)
    {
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
        if (modes.Draining.Contains(broker.Id))
        {
            draft.SetConfig(ConfigResource.Broker(broker.Id), DrainedDirsConfig, string.Join(',', broker.LogDirs));
        }

        draft.SetConfig(ConfigResource.AllBrokers, BrokerModes.DrainingConfig, BrokerModes.Format(modes.Draining.Remove(broker.Id)));
        draft.SetConfig(ConfigResource.AllBrokers, BrokerModes.MaintenanceConfig, BrokerModes.Format(modes.Maintenance.Remove(broker.Id)));
    }

    /// <summary>Keeps a decommissioned broker empty if it registers again. With new directories, it is a new broker.</summary>
    public static void OnRegistered(Draft draft, RegisterBroker broker)
    {
        var resource = ConfigResource.Broker(broker.Id);
        if (!draft.Image.ConfigOf(resource).TryGetValue(DrainedDirsConfig, out var drained))
        {
            return;
        }

        draft.SetConfig(resource, DrainedDirsConfig, null);
        if (broker.LogDirs.Any(directory => drained.Contains(directory.ToString(), StringComparison.Ordinal)))
        {
            var draining = draft.Image.Modes.Draining.Add(broker.Id);
            draft.SetConfig(ConfigResource.AllBrokers, BrokerModes.DrainingConfig, BrokerModes.Format(draining));
        }
    }
}
