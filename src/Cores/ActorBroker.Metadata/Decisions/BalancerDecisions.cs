using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Stores load reports, and checks the balancer's steps against what has changed while it was planning.</summary>
internal sealed class BalancerDecisions(PartitionRules partitions, ReassignmentDecisions reassignments)
{
    public static ControllerReply Decide(Draft draft, ReportLoad report)
    {
        if (Registrations.ProblemOf(draft.Image, report.Broker, report.Epoch) is { } problem)
        {
            return new VerdictReply(problem);
        }

        draft.Balancer = draft.Balancer with { Reports = draft.Balancer.Reports.SetItem(report.Broker, (report, draft.Now)) };
        return new VerdictReply(Verdict.Ok);
    }

    public ControllerReply Decide(Draft draft, TakeBalancerSteps command)
    {
        var taken = ImmutableArray.CreateBuilder<BalancerStep>();
        foreach (var step in command.Steps)
        {
            if (command.ManualChanges == draft.Balancer.ManualChanges && TryTake(draft, step))
            {
                taken.Add(step);
            }
        }

        foreach (var id in BalancingLedger.Moves(draft.Image))
        {
            CloseIfOver(draft, id);
        }

        return new BalancerStepsTaken(taken.ToImmutable());
    }

    private bool TryTake(Draft draft, BalancerStep step)
    {
        var image = draft.Image;
        if (image.FindTopic(step.Partition.TopicId) is not { } topic
            || PartitionRules.Find(topic, step.Partition.Partition) is not { } partition || partition.Epoch != step.Epoch)
        {
            return false;
        }

        var isSafe = step.Target is { } target
            ? target.Except(partition.Replicas).All(id => image.IsActive(id) && image.Modes.Of(id) == BrokerMode.Normal
                && !image.Brokers[id].IsCordoned && draft.Sessions.HasRoom(id) && !draft.Health.IsDemoted(id))
            : !partition.Adding.Any(id => partition.Isr.Contains(id) || partition.Elr.Contains(id));
        var wanted = new Reassignment(new TopicPartition(topic.Name, partition.Index), step.Target);
        if (!isSafe || !reassignments.TryReassign(draft, wanted, allowFactorChange: false).IsOk)
        {
            return false;
        }

        var entry = step.Target is null ? null : BalancingLedger.TargetOf(draft.Image.Topics[topic.Name].Partitions[partition.Index]);
        draft.SetConfig(BalancingLedger.Resource, BalancingLedger.MoveKey(step.Partition), entry);
        return true;
    }

    private void CloseIfOver(Draft draft, TopicIdPartition id)
    {
        if (draft.Image.FindTopic(id.TopicId) is { } topic && PartitionRules.Find(topic, id.Partition) is { } partition
            && BalancingLedger.Owns(draft.Image, id, partition))
        {
            if (partition.IsReassigning)
            {
                return;
            }

            var change = partitions.Change(draft, topic, partition);
            change.Election = LeaderElection.Preferred;
            draft.Add(change.Build());
        }

        draft.SetConfig(BalancingLedger.Resource, BalancingLedger.MoveKey(id), null);
    }
}
