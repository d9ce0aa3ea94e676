using System.Collections.Immutable;
using ActorBroker.Metadata.Balancing;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Model;

namespace ActorBroker.Metadata.ContinuousBalancing;

/// <summary>Turns planned moves into steps that each replace at most one replica.</summary>
/// <remarks>
/// Such a step completes in the same record in which its new replica joins the ISR. Neither completing nor cancelling it can
/// therefore lower the number of in-sync replicas.
/// </remarks>
internal sealed class PlanExecution(IEnumerable<(TopicIdPartition Id, BalanceMove Move)> moves)
{
    private List<(TopicIdPartition Id, BalanceMove Move)> pending = [.. moves];

    public int Remaining => pending.Count;

    /// <summary>Returns the steps that can start now, and drops the moves whose partitions have changed in another way.</summary>
    public List<BalancerStep> NextSteps(BalancerView view, int maxSteps)
    {
        var steps = new List<BalancerStep>();
        (var candidates, pending) = (pending, []);
        foreach (var (id, move) in candidates)
        {
            if (PartitionRules.Find(view.Image.FindTopic(id.TopicId), id.Partition) is not { } partition
                || !partition.Replicas.Except(partition.Removing).Select(static broker => broker.Value).SequenceEqual(move.From))
            {
                continue;
            }

            if (steps.Count >= maxSteps || partition.IsReassigning || partition.Leader == NodeId.None
                || NextTarget(view, id, partition, move) is not { } target)
            {
                pending.Add((id, move));
                continue;
            }

            steps.Add(new BalancerStep(id, partition.Epoch, [.. target.Select(static broker => new NodeId(broker))], move.Explanation));
            if (!target.SequenceEqual(move.To))
            {
                pending.Add((id, move with { From = target }));
            }
        }

        return steps;
    }

    /// <summary>Returns the replicas after the next step and reserves its space, or null if it must wait for space.</summary>
    private static ImmutableArray<int>? NextTarget(BalancerView view, TopicIdPartition id, PartitionImage partition, BalanceMove move)
    {
        if (!move.Added.Any())
        {
            return move.To;
        }

        var (fromRacks, toRacks) = (view.CountRacks(move.From), view.CountRacks(move.To));

        // A step that spans more racks than the finished move would be followed by one that loses a rack.
        var steps = from removed in move.Removed
                    from added in move.Added
                    where view.HasSpace(added, id)
                    let target = move.From.Replace(removed, added)
                    let racks = view.CountRacks(target)
                    where racks >= Math.Min(fromRacks, toRacks)
                    orderby partition.Isr.Contains(new(removed)), racks > Math.Max(fromRacks, toRacks)
                    select (Added: added, Target: target);
        if (steps.FirstOrDefault() is not { Target.IsDefault: false } step)
        {
            return null;
        }

        view.Reserve(new(step.Added), id);
        return move.To.All(step.Target.Contains) ? move.To : step.Target;
    }
}
