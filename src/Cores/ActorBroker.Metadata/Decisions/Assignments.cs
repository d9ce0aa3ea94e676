using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Whether partitions can have the replicas that somebody wants, and what they begin as.</summary>
internal static class Assignments
{
    /// <summary>The brokers on which the controller may place replicas by itself.</summary>
    /// <remarks>Brokers in maintenance appear as stopping, so that they get replicas only if the others are too few.</remarks>
    public static IEnumerable<BrokerImage> Open(ClusterImage image)
    {
        var modes = image.Modes;
        var open = image.Brokers.Values.Where(broker => !broker.IsCordoned && !modes.Draining.Contains(broker.Id)).ToList();
        return open.Any(broker => broker.IsActive && !modes.Maintenance.Contains(broker.Id))
            ? open.Select(broker => modes.Maintenance.Contains(broker.Id) ? broker with { InControlledShutdown = true } : broker)
            : open;
    }

    /// <summary>Whether there are brokers for so many partitions with so many replicas.</summary>
    public static Verdict CheckCounts(ClusterImage image, int partitions, short replication)
    {
        if (partitions <= 0)
        {
            return new Verdict(MetadataError.InvalidPartitions, "Number of partitions was set to an invalid non-positive value.");
        }

        if (replication <= 0)
        {
            return new Verdict(MetadataError.InvalidReplicationFactor, "Replication factor must be larger than 0, or -1 to use the default value.");
        }

        var open = Open(image).Count();
        var restriction = !image.Modes.Draining.IsEmpty ? " that are neither cordoned nor being decommissioned"
            : open < image.Brokers.Count ? " that have a log directory which is not cordoned"
            : "";
        return replication > open
            ? new Verdict(
                MetadataError.InvalidReplicationFactor,
                $"Unable to replicate the partition {replication} time(s): The target replication factor of {replication} cannot be "
                + $"reached because only {open} broker(s) are "
                + $"registered{restriction}. Request fewer "
                + "replicas, or start more brokers.")
            : Open(image).Any(broker => broker.IsActive) ? Verdict.Ok
            : new Verdict(MetadataError.InvalidReplicationFactor, $"Unable to replicate the partition {replication} time(s): All brokers are currently fenced or in controlled shutdown.");
    }

    /// <summary>Replicas of new partitions: as <see cref="Check"/>, and somebody has to lead them.</summary>
    public static Verdict CheckNew(ClusterImage image, IReadOnlyList<ImmutableArray<NodeId>> assignments, int firstPartition, int replication)
    {
        var verdict = Check(image, assignments, replication, current: []);
        verdict = verdict.IsOk ? BrokerModeRules.CheckTargets(image, assignments.SelectMany(static replicas => replicas)) : verdict;
        for (var i = 0; i < assignments.Count && verdict.IsOk; i++)
        {
            if (assignments[i].Select(id => image.Brokers[id]).FirstOrDefault(static broker => broker.IsCordoned) is { } cordoned)
            {
                return new Verdict(
                    MetadataError.InvalidReplicaAssignment,
                    $"The manual partition assignment includes broker {cordoned.Id}, but all its log directories are cordoned. "
                    + "Choose another broker, or change its cordoned.log.dirs.");
            }

            if (!assignments[i].Any(id => image.IsActive(id)))
            {
                verdict = new Verdict(
                    MetadataError.InvalidReplicaAssignment,
                    $"All brokers specified in the manual partition assignment for partition {firstPartition + i} are fenced or in controlled shutdown.");
            }
        }

        return verdict;
    }

    /// <summary>Replicas that somebody names: each a broker that is registered, each once, and as many in every partition.</summary>
    /// <param name="current">The partition's replicas. They may stay on unregistered brokers, to be replaced one at a time.</param>
    public static Verdict Check(
        ClusterImage image, IEnumerable<ImmutableArray<NodeId>> assignments, int replication, ImmutableArray<NodeId> current)
    {
        foreach (var replicas in assignments)
        {
            if (replicas.IsDefaultOrEmpty)
            {
                return new Verdict(MetadataError.InvalidReplicaAssignment, "The manual partition assignment includes an empty replica list.");
            }

            if (replicas.Distinct().Count() != replicas.Length)
            {
                return new Verdict(MetadataError.InvalidReplicaAssignment, $"The manual partition assignment includes the same broker twice: {string.Join(',', replicas)}.");
            }

            var unknown = replicas.Where(id => !image.Brokers.ContainsKey(id) && !current.Contains(id)).ToList();
            if (unknown.Count > 0)
            {
                return new Verdict(MetadataError.InvalidReplicaAssignment,
                    $"The manual partition assignment includes broker {unknown[0]}, but no such broker is registered. Start it, or "
                    + "assign replicas to registered brokers.");
            }

            if (replicas.Length != replication)
            {
                return new Verdict(MetadataError.InvalidReplicaAssignment, $"The manual partition assignment includes a partition with {replicas.Length} replica(s), but others have {replication}.");
            }
        }

        return Verdict.Ok;
    }

    /// <summary>A partition in which all replicas are in sync whose brokers are there.</summary>
    public static PartitionCreated Begin(Draft draft, TopicId topic, int index, ImmutableArray<NodeId> replicas)
    {
        ImmutableArray<NodeId> isr = [.. replicas.Where(id => draft.Image.IsActive(id))];
        var modes = draft.Image.Modes;
        var leader = isr.MinBy(id =>
            (draft.Health.IsDemoted(id), modes.Of(id) != BrokerMode.Normal, !draft.Steadiness.IsSteady(id, draft.Now)));
        return new(topic, new PartitionImage(index, replicas, isr, leader, new LeaderEpoch(0), new PartitionEpoch(0)));
    }
}
