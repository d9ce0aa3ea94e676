using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Replicas that move to other brokers (KIP-455).</summary>
internal sealed class ReassignmentDecisions(PartitionRules partitions)
{
    public ControllerReply Decide(Draft draft, AlterPartitionReassignments command)
    {
        var results = ImmutableArray.CreateBuilder<PartitionVerdict>(command.Partitions.Length);
        foreach (var wanted in command.Partitions)
        {
            var verdict = TryReassign(draft, wanted, command.AllowReplicationFactorChange);
            results.Add(new PartitionVerdict(wanted.Partition, verdict));
            if (verdict.IsOk)
            {
                OverrideBalancer(draft, wanted.Partition);
            }
        }

        return new AlterPartitionReassignmentsReply(results.MoveToImmutable());
    }

    private static void OverrideBalancer(Draft draft, TopicPartition partition)
    {
        var id = new TopicIdPartition(draft.Image.Topics[partition.Topic].Id, partition.Partition);
        draft.SetConfig(BalancingLedger.Resource, BalancingLedger.MoveKey(id), null);
        draft.Balancer = draft.Balancer with { ManualChanges = draft.Balancer.ManualChanges + 1, LastManualChangeAt = draft.Now };
    }

    public Verdict TryReassign(Draft draft, Reassignment wanted, bool allowFactorChange)
    {
        var id = wanted.Partition;
        if (draft.Image.FindTopic(id.Topic) is not { } topic)
        {
            return new Verdict(MetadataError.UnknownTopic, $"Unable to find a topic named {id.Topic}.");
        }

        if (PartitionRules.Find(topic, id.Partition) is not { } partition)
        {
            return new Verdict(MetadataError.UnknownPartition, $"Unable to find partition {id}.");
        }

        return wanted.Replicas is { } target
            ? TryMove(draft, topic, partition, target, allowFactorChange)
            : TryCancel(draft, topic, partition);
    }

    private Verdict TryMove(Draft draft, TopicImage topic, PartitionImage partition, ImmutableArray<NodeId> target, bool allowFactorChange)
    {
        var verdict = Assignments.Check(draft.Image, [target], target.Length, partition.Replicas);
        verdict = verdict.IsOk ? BrokerModeRules.CheckTargets(draft.Image, target.Except(partition.Replicas)) : verdict;
        if (!verdict.IsOk)
        {
            return verdict;
        }

        // A reassignment that is under way is replaced: what it was bringing goes, unless that alone holds the partition's records.
        ImmutableArray<NodeId> origin = [.. partition.Replicas.Except(partition.Adding)];
        if (!allowFactorChange && target.Length != partition.Replicas.Except(partition.Removing).Count())
        {
            return new Verdict(
                MetadataError.InvalidReplicationFactor,
                $"The replication factor would change from {partition.Replicas.Except(partition.Removing).Count()} to {target.Length}, which the request does not allow.");
        }

        var kept = partition.Isr.Intersect(origin.Union(target)).Any(draft.Image.IsActive)
            ? origin.AddRange(NeededAdditions(draft, topic, partition, [.. origin.Union(target)]))
            : partition.Replicas;
        var change = partitions.Change(draft, topic, partition);
        change.Adding = [.. target.Except(kept)];
        change.Removing = [.. kept.Except(target)];
        change.Replicas = [.. target, .. change.Removing];
        change.Isr = [.. partition.Isr.Intersect(change.Replicas)];
        draft.Add(change.Build());
        return Verdict.Ok;
    }

    private Verdict TryCancel(Draft draft, TopicImage topic, PartitionImage partition)
    {
        if (!partition.IsReassigning)
        {
            return new Verdict(MetadataError.NoReassignmentInProgress, $"Partition {topic.Name}-{partition.Index} is not being reassigned.");
        }

        var change = partitions.Change(draft, topic, partition);
        ImmutableArray<NodeId> inSync = [.. partition.Isr.Except(partition.Adding)];
        if (!inSync.Any(draft.Image.IsActive) && !partition.Isr.IsEmpty && change.Election != LeaderElection.Unclean)
        {
            return new Verdict(
                MetadataError.InvalidReplicaAssignment,
                $"The reassignment of {topic.Name}-{partition.Index} cannot be cancelled: only replicas that it adds are in sync "
                + $"([{string.Join(',', partition.Isr)}]), and unclean elections are not enabled.");
        }

        // The copies that the origin still needs leave when it has caught up. An unclean election gives them up.
        ImmutableArray<NodeId> origin = [.. partition.Replicas.Except(partition.Adding)];
        var isUnclean = change.Election == LeaderElection.Unclean && !inSync.Any(draft.Image.IsActive);
        change.Adding = [];
        change.Removing = isUnclean ? [] : NeededAdditions(draft, topic, partition, origin);
        change.Replicas = [.. origin, .. change.Removing];
        change.Isr = [.. partition.Isr.Intersect(change.Replicas)];
        draft.Add(change.Build());
        return Verdict.Ok;
    }

    /// <summary>Returns the complete copies of an abandoned move without which too few replicas would be in sync.</summary>
    private ImmutableArray<NodeId> NeededAdditions(Draft draft, TopicImage topic, PartitionImage partition, ImmutableArray<NodeId> kept) =>
        partition.Isr.Intersect(kept).Count(draft.Image.IsActive) >= Math.Min(partitions.MinIsrOf(draft.Image, topic.Name), kept.Length)
            ? []
            : [.. partition.Isr.Union(partition.Elr).Except(kept)];
}
