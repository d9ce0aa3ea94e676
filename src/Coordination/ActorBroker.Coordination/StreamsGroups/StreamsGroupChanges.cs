using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>The changes of a streams group, as records on a draft.</summary>
internal sealed class StreamsGroupChanges(
    string groupId, GroupDraft<StreamsGroupLog> draft, TopologyView topologies, AssignorFailures failures)
{
    private StreamsGroupLog Group => draft.State;

    public void Remove(string memberId)
    {
        draft.Add(new StreamsGroupRecord.Current(groupId, memberId, null));
        draft.Add(new StreamsGroupRecord.Target(groupId, memberId, null));
        draft.Add(new StreamsGroupRecord.Member(groupId, memberId, null));
        draft.Add(new StreamsGroupRecord.Epoch(groupId, (Group.Group ?? new StreamsGroupEpoch(Group.Epoch, 0, -1, null)) with { Value = Group.Epoch + 1 }));
    }

    /// <summary>Takes back all that the log has.</summary>
    public void RemoveAll()
    {
        foreach (var memberId in Group.Members.Keys)
        {
            draft.Add(new StreamsGroupRecord.Current(groupId, memberId, null));
        }

        foreach (var memberId in Group.Targets.Keys)
        {
            draft.Add(new StreamsGroupRecord.Target(groupId, memberId, null));
        }

        draft.Add(new StreamsGroupRecord.TargetEpoch(groupId, null));
        foreach (var memberId in Group.Members.Keys)
        {
            draft.Add(new StreamsGroupRecord.Member(groupId, memberId, null));
        }

        draft.Add(new StreamsGroupRecord.Topology(groupId, null));
        draft.Add(new StreamsGroupRecord.Epoch(groupId, null));
    }

    /// <summary>Records what a member says of itself, and counts the epoch up when that has changed, or the topics, or what the last assignment went by.</summary>
    public void Take(string memberId, StreamsMemberDetails details, StreamsTopology topology, int standbyReplicas)
    {
        var isChanged = Group.Members.GetValueOrDefault(memberId)?.Details != details;
        if (isChanged)
        {
            draft.Add(new StreamsGroupRecord.Member(groupId, memberId, details));
        }

        if (Group.Topology is null)
        {
            draft.Add(new StreamsGroupRecord.Topology(groupId, topology));
        }

        var now = new StreamsGroupEpoch(Group.Epoch, topologies.HashOf(topology), topologies.Of(topology).IsReady ? topology.Epoch : -1, standbyReplicas);
        if (isChanged || now != Group.Group)
        {
            draft.Add(new StreamsGroupRecord.Epoch(groupId, now with { Value = Group.Epoch + 1 }));
        }
    }

    /// <summary>Computes the target for the present epoch of the group, and records what changes.</summary>
    /// <returns>Null, or why the assignor failed.</returns>
    public string? Assign(StreamsTopology topology, int standbyReplicas, long nowMs)
    {
        IReadOnlyDictionary<string, TaskAssignment> assigned;
        try
        {
            assigned = StickyTaskAssignor.Assign(InputOf(topology, standbyReplicas));
        }
        catch (Exception e)
        {
            failures.Report("sticky", Group.Epoch, e);
            return failures.LastMessage; // the members keep what they have
        }

        foreach (var memberId in Group.Members.Keys)
        {
            var target = assigned.TryGetValue(memberId, out var tasks) ? new StreamsTasks([.. tasks.Active], [.. tasks.Standby], []) : StreamsTasks.None;
            if (!Group.Targets.TryGetValue(memberId, out var before) || !before.Equals(target))
            {
                draft.Add(new StreamsGroupRecord.Target(groupId, memberId, target));
            }
        }

        draft.Add(new StreamsGroupRecord.TargetEpoch(groupId, new TargetAssignmentEpoch(Group.Epoch, nowMs)));
        return null;
    }

    /// <summary>Takes a member a step towards what it is to have.</summary>
    /// <param name="owned">What it says it owns; null when it did not say.</param>
    /// <param name="isDelayed">Nobody is to have anything yet.</param>
    /// <returns>Whether it has other tasks now.</returns>
    public bool Reconcile(string memberId, StreamsTasks? owned, bool isDelayed)
    {
        var member = Group.Members[memberId];
        var next = new TaskReconciliation(Group, member, Group.TargetEpoch, isDelayed ? StreamsTasks.None : Group.TargetOf(memberId), owned).Next();
        if (!next.Equals(member.Current))
        {
            draft.Add(new StreamsGroupRecord.Current(groupId, memberId, next));
        }

        return !next.Assigned.Equals(member.Current.Assigned);
    }

    private TaskAssignorInput InputOf(StreamsTopology topology, int standbyReplicas)
    {
        var configured = topologies.Of(topology);
        return new TaskAssignorInput(
            Group.Members.Values.ToDictionary(static member => member.Id, member => new TaskAssignorMember(member.Details.ProcessId, ToAssignment(Group.TargetOf(member.Id)))),
            configured.IsReady ? [.. configured.TaskCounts.SelectMany(static part => Enumerable.Range(0, part.Value).Select(partition => new TaskId(part.Key, partition)))] : [],
            topology.Subtopologies.Where(static part => part.ChangelogTopics.Count > 0).Select(static part => part.Id).ToHashSet(),
            standbyReplicas);
    }

    private static TaskAssignment ToAssignment(StreamsTasks tasks) => new(tasks.Active.ToHashSet(), tasks.Standby.ToHashSet());
}
