using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Replaces a working replica that has found its own log wanting. The sender learns the result from the image.</summary>
internal sealed class WithdrawalDecisions(PartitionRules partitions)
{
    public ControllerReply Decide(Draft draft, FailReplicas command, ReplicaWithdrawal withdrawal)
    {
        if (Registrations.ProblemOf(draft.Image, command.BrokerId, command.BrokerEpoch) is { } problem)
        {
            return new VerdictReply(problem);
        }

        foreach (var id in command.Partitions)
        {
            if (draft.Image.FindTopic(id.TopicId) is not { } topic || PartitionRules.Find(topic, id.Partition) is not { } partition
                || partition.LeaderEpoch != withdrawal.LeaderEpoch)
            {
                continue;
            }

            var (sender, leads) = (command.BrokerId, partition.Leader == command.BrokerId);
            if (withdrawal.Successor is null ? CanSpare(draft, topic, partition, sender) : leads)
            {
                draft.Add(Withdraw(draft, topic, partition, sender, withdrawal));
            }
            else if (leads && partition.Isr.Any(other => other != sender && draft.Image.IsActive(other)))
            {
                // Neither consumers nor followers can get past a leader's damage, so the ISR would never grow enough to spare it.
                draft.Add(partitions.Change(draft, topic, partition, without: sender).Build());
            }
        }

        return new VerdictReply(Verdict.Ok);
    }

    /// <summary>Returns whether the partition stays writable, or loses nothing, while the replica copies its log again.</summary>
    private bool CanSpare(Draft draft, TopicImage topic, PartitionImage partition, NodeId id)
    {
        var needed = Math.Min(partitions.MinIsrOf(draft.Image, topic.Name), partition.Replicas.Length - 1);
        return partition.Isr.Count(other => other != id && draft.Image.IsActive(other)) >= Math.Max(needed, 1);
    }

    private PartitionChanged? Withdraw(Draft draft, TopicImage topic, PartitionImage partition, NodeId id, ReplicaWithdrawal withdrawal)
    {
        var change = partitions.Change(draft, topic, partition, without: withdrawal.LeavesIsr ? id : NodeId.None);

        // In the same epoch, the leader would take a follower back into the ISR before it has discarded its records.
        change.EndsEpoch = true;
        if (withdrawal.LeavesIsr)
        {
            (change.Isr, change.Removed, change.Loss) = (partition.Isr.Remove(id), id, RecordLoss.Unflushed);
        }

        // A successor that has registered again may no longer have the log that it reported.
        if (withdrawal.Successor is { } successor && partition.Replicas.Contains(successor.Id)
            && draft.Image.Brokers.GetValueOrDefault(successor.Id) is { IsActive: true } broker && broker.Epoch == successor.Epoch)
        {
            change.Isr = change.Isr.Contains(successor.Id) ? change.Isr : change.Isr.Add(successor.Id);
            change.Successor = successor.Id;
            change.RecoveryState = change.Isr.Length > 1 ? LeaderRecoveryState.Recovered : change.RecoveryState;
        }

        return change.Build();
    }
}
