using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>
/// Brings a member one step closer to its target (KIP-1071): it gives up what is meant for others before it gets anything new, and gets a task only when no other member processes it and its own process has let go of the state.
/// </summary>
/// <param name="targetEpoch">The epoch that the member is in when it has given up everything.</param>
/// <param name="owned">What the member says it owns; null when it did not say.</param>
internal sealed class TaskReconciliation(StreamsGroupLog group, StreamsMember member, int targetEpoch, StreamsTasks target, StreamsTasks? owned)
{
    public CurrentTasks Next() => member.Current.State switch
    {
        StreamsMemberState.Stable when member.Current.Epoch == targetEpoch => member.Current,
        StreamsMemberState.UnrevokedTasks when StillOwns(member.Current.Revoking) => member.Current,
        StreamsMemberState.UnrevokedTasks => Approach(member.Current.Epoch + 1),
        _ => Approach(member.Current.Epoch),
    };

    private bool StillOwns(StreamsTasks revoking) => owned is null || owned.Overlaps(revoking);

    /// <param name="epoch">In which it stays while it has something to give up.</param>
    private CurrentTasks Approach(int epoch)
    {
        var assigned = member.Current.Assigned;
        var held = assigned.All.ToImmutableSortedSet();
        var wanted = target.All.ToImmutableSortedSet();

        // A task changes its role in place, so its state stays open. A copy keeps replicating until it can become active.
        var kept = new StreamsTasks(
            assigned.Active.Intersect(target.Active),
            target.Standby.Intersect(held).Union(assigned.Standby.Intersect(target.Active)),
            target.Warmup.Intersect(held).Union(assigned.Warmup.Intersect(target.Active)));
        var revoking = new StreamsTasks(assigned.Active.Except(target.Active), assigned.Standby.Except(wanted), assigned.Warmup.Except(wanted));
        if (!revoking.IsEmpty && StillOwns(revoking))
        {
            return With(epoch, StreamsMemberState.UnrevokedTasks, kept, revoking);
        }

        var missing = target.Except(kept);
        var free = missing.IsEmpty ? missing : missing.Except(Unreleased());
        var state = free.Equals(missing) ? StreamsMemberState.Stable : StreamsMemberState.UnreleasedTasks;
        return With(targetEpoch, state, kept.Union(free).Except(new StreamsTasks([], free.Active, free.Active)), StreamsTasks.None);
    }

    /// <summary>What cannot be given to the member now, by role.</summary>
    private StreamsTasks Unreleased()
    {
        var processed = ImmutableSortedSet.CreateBuilder<TaskId>();
        var inProcess = ImmutableSortedSet.CreateBuilder<TaskId>();
        foreach (var other in group.Members.Values.Where(other => other.Id != member.Id))
        {
            var held = other.Current.Assigned.Union(other.Current.Revoking);
            processed.UnionWith(held.Active);
            if (other.Details.ProcessId == member.Details.ProcessId)
            {
                inProcess.UnionWith(held.All);
            }
        }

        var copies = inProcess.ToImmutable();
        return new StreamsTasks(copies.Union(processed), copies, copies);
    }

    /// <summary>What it had before it keeps with the epoch in which it got that.</summary>
    private CurrentTasks With(int epoch, StreamsMemberState state, StreamsTasks assigned, StreamsTasks revoking)
    {
        var assignedIn = assigned.Active.Union(revoking.Active).Select(task => KeyValuePair.Create(task, member.Current.AssignedIn.GetValueOrDefault(task, epoch)));
        return new CurrentTasks(epoch, member.Current.Epoch, state, assigned, revoking, assignedIn.ToImmutableDictionary());
    }
}
