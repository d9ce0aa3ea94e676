using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>
/// Brings a member one step closer to its target (KIP-848): it gives up what is meant for others before it gets anything new, and gets only what nobody else has.
/// </summary>
/// <param name="targetEpoch">The epoch that the member is in when it has given up everything.</param>
/// <param name="target">What it is to have, of the topics that it subscribes to now.</param>
/// <param name="owned">What the member says it owns; null when it did not say.</param>
/// <param name="owners">Who has a partition, or has not given it up yet.</param>
internal sealed class Reconciliation(string memberId, int targetEpoch, PartitionSet target, PartitionSet? owned, IReadOnlyDictionary<TopicIdPartition, string> owners)
{
    /// <param name="unsubscribed">What it has of topics that it no longer subscribes to, when that has changed: it goes at once, without a new target.</param>
    public CurrentAssignment Next(CurrentAssignment current, PartitionSet unsubscribed)
    {
        switch (current.State)
        {
            case MemberState.Stable when current.Epoch == targetEpoch:
                return WithoutUnsubscribed(current, unsubscribed);
            case MemberState.UnrevokedPartitions:
                current = WithoutUnsubscribed(current, unsubscribed);
                return StillOwns(current.Revoking) ? current : Approach(current);
            default:
                return Approach(current);
        }
    }

    private bool StillOwns(PartitionSet revoking) => owned is null || owned.Overlaps(revoking);

    private CurrentAssignment WithoutUnsubscribed(CurrentAssignment current, PartitionSet unsubscribed)
    {
        if (unsubscribed.Count == 0)
        {
            return current;
        }

        var assigned = current.Assigned.Except(unsubscribed);
        var revoking = current.Revoking.Union(unsubscribed);
        return StillOwns(revoking)
            ? current with { State = MemberState.UnrevokedPartitions, Assigned = assigned, Revoking = revoking }
            : current with { Assigned = assigned };
    }

    private CurrentAssignment Approach(CurrentAssignment current)
    {
        var kept = current.Assigned.Intersect(target);
        var revoking = current.Assigned.Except(target);
        if (revoking.Count > 0 && StillOwns(revoking))
        {
            return With(current, current.Epoch, MemberState.UnrevokedPartitions, kept, revoking);
        }

        var missing = target.Except(kept);
        var free = missing.Where(partition => !owners.TryGetValue(partition, out var owner) || owner == memberId);
        return With(current, targetEpoch, free.Count < missing.Count ? MemberState.UnreleasedPartitions : MemberState.Stable, kept.Union(free), PartitionSet.Empty);
    }

    /// <summary>What it had before it keeps with the epoch in which it got that.</summary>
    private static CurrentAssignment With(CurrentAssignment current, int epoch, MemberState state, PartitionSet assigned, PartitionSet revoking)
    {
        var assignedIn = assigned.Concat(revoking).Select(partition => KeyValuePair.Create(partition, current.AssignedIn.GetValueOrDefault(partition, epoch)));
        return new CurrentAssignment(epoch, current.Epoch, state, assigned, revoking, assignedIn.ToImmutableDictionary());
    }
}
