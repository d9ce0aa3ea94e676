using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>In-sync replicas: what leaders propose, and replicas that failed.</summary>
internal sealed class InSyncDecisions(PartitionRules partitions)
{
    public ControllerReply Decide(Draft draft, AlterPartition command)
    {
        if (Registrations.ProblemOf(draft.Image, command.BrokerId, command.BrokerEpoch) is { } problem)
        {
            return new AlterPartitionReply(problem, []);
        }

        var results = ImmutableArray.CreateBuilder<IsrChangeResult>(command.Partitions.Length);
        foreach (var wanted in command.Partitions)
        {
            var verdict = TryAlterIsr(draft, command.BrokerId, wanted);
            results.Add(new IsrChangeResult(wanted.Topic, wanted.Index, verdict, PartitionRules.Find(draft.Image.FindTopic(wanted.Topic), wanted.Index)));
        }

        return new AlterPartitionReply(Verdict.Ok, results.MoveToImmutable());
    }

    public ControllerReply Decide(Draft draft, FailReplicas command)
    {
        if (Registrations.ProblemOf(draft.Image, command.BrokerId, command.BrokerEpoch) is { } problem)
        {
            return new VerdictReply(problem);
        }

        foreach (var id in command.Partitions)
        {
            if (draft.Image.FindTopic(id.TopicId) is { } topic && PartitionRules.Find(topic, id.Partition) is { } partition)
            {
                var change = partitions.Change(draft, topic, partition, without: command.BrokerId);
                change.Isr = partition.Isr.Remove(command.BrokerId);
                change.Removed = command.BrokerId;
                change.Loss = RecordLoss.Unflushed;
                draft.Add(change.Build());
            }
        }

        return new VerdictReply(Verdict.Ok);
    }

    private Verdict TryAlterIsr(Draft draft, NodeId broker, IsrChange wanted)
    {
        if (draft.Image.FindTopic(wanted.Topic) is not { } topic)
        {
            return new Verdict(MetadataError.UnknownTopicId, $"There is no topic with id {wanted.Topic}.");
        }

        if (PartitionRules.Find(topic, wanted.Index) is not { } partition)
        {
            return new Verdict(MetadataError.UnknownPartition, $"'{topic.Name}' has no partition {wanted.Index}.");
        }

        if ((StaleProposal(broker, partition, wanted) ?? InvalidProposal(partition, wanted) ?? IneligibleMember(draft.Image, wanted)) is { } problem)
        {
            return problem;
        }

        if (DemotedMember(draft, topic, partition, wanted) is { } demoted)
        {
            return new Verdict(MetadataError.IneligibleReplica, $"Broker {demoted} is demoted because its disk is slow.");
        }

        var change = partitions.Change(draft, topic, partition);
        change.Isr = [.. wanted.NewIsr.Select(member => member.Id)];
        change.RecoveryState = wanted.LeaderRecoveryState;
        draft.Add(change.Build());
        var leader = PartitionRules.Find(draft.Image.FindTopic(wanted.Topic), wanted.Index)!.Leader;

        // The change is made, but it ended a reassignment that took the leader away: the asker has to learn of its successor.
        return leader == broker
            ? Verdict.Ok
            : new Verdict(MetadataError.NewLeaderElected, $"The in-sync replicas have changed; the leader is now {leader}.");
    }

    /// <summary>Returns a demoted broker that the proposal adds although the ISR reaches its minimum without it.</summary>
    private NodeId? DemotedMember(Draft draft, TopicImage topic, PartitionImage partition, IsrChange wanted)
    {
        var added = wanted.NewIsr.Where(member => !partition.Isr.Contains(member.Id) && draft.Health.IsDemoted(member.Id)).ToList();
        var minIsr = Math.Min(partitions.MinIsrOf(draft.Image, topic.Name), partition.Replicas.Length);
        return added.Count > 0 && partition.Isr.Length >= minIsr && wanted.NewIsr.Length - added.Count >= minIsr ? added[0].Id : null;
    }

    private static Verdict? StaleProposal(NodeId broker, PartitionImage partition, IsrChange wanted)
    {
        if (wanted.LeaderEpoch > partition.LeaderEpoch || wanted.PartitionEpoch.Value > partition.Epoch.Value)
        {
            return new Verdict(MetadataError.NotController, "The leader has newer epochs than this controller.");
        }

        if (wanted.LeaderEpoch < partition.LeaderEpoch)
        {
            return new Verdict(MetadataError.FencedLeaderEpoch, $"The leader epoch is {partition.LeaderEpoch}, not {wanted.LeaderEpoch}.");
        }

        if (broker != partition.Leader)
        {
            return new Verdict(MetadataError.InvalidRequest, $"Broker {broker} does not lead the partition; {partition.Leader} does.");
        }

        return wanted.PartitionEpoch == partition.Epoch
            ? null
            : new Verdict(MetadataError.InvalidUpdateVersion, $"The partition epoch is {partition.Epoch.Value}, not {wanted.PartitionEpoch.Value}.");
    }

    private static Verdict? InvalidProposal(PartitionImage partition, IsrChange wanted)
    {
        var ids = wanted.NewIsr.Select(member => member.Id).ToList();
        if (ids.Distinct().Count() != ids.Count || ids.Except(partition.Replicas).Any() || !ids.Contains(partition.Leader))
        {
            return new Verdict(
                MetadataError.InvalidRequest,
                $"[{string.Join(',', ids)}] is not a valid ISR: it must contain only replicas "
                + $"([{string.Join(',', partition.Replicas)}]), without duplicates, and include the leader ({partition.Leader}).");
        }

        if (wanted.LeaderRecoveryState == LeaderRecoveryState.Recovering
            && (ids.Count > 1 || partition.LeaderRecoveryState == LeaderRecoveryState.Recovered))
        {
            return new Verdict(MetadataError.InvalidRequest,
                "A leader can be recovering only after an unclean election, and only as the sole in-sync replica.");
        }

        return null;
    }

    /// <summary>Fenced brokers, stopping ones (KIP-841) and earlier registrations (KIP-903) do not enter an ISR.</summary>
    private static Verdict? IneligibleMember(ClusterImage image, IsrChange wanted)
    {
        foreach (var member in wanted.NewIsr)
        {
            var why = image.Brokers.GetValueOrDefault(member.Id) switch
            {
                null => "is not registered",
                { Fenced: true } => "is fenced",
                { InControlledShutdown: true } => "is stopping",
                var broker when member.Epoch.Value != -1 && member.Epoch != broker.Epoch =>
                    $"is registered with epoch {broker.Epoch.Value}, not with {member.Epoch.Value}",
                _ => null,
            };
            if (why is not null)
            {
                return new Verdict(MetadataError.IneligibleReplica, $"Broker {member.Id} {why}.");
            }
        }

        return null;
    }
}
