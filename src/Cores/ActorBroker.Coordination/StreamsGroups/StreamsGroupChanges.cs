using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>The changes of a streams group, as records on a draft.</summary>
internal sealed class StreamsGroupChanges(
    string groupId, GroupDraft<StreamsGroupLog> draft, TopologyView topologies, AssignorFailures failures, TaskOffsetReports reports)
{
    private StreamsGroupLog Group => draft.State;

    public void Remove(string memberId)
    {
        AddTombstones(memberId);
        RaiseEpoch();
        if (Group.Members.IsEmpty)
        {
            draft.Add(new StreamsGroupRecord.TargetEpoch(groupId, new TargetAssignmentEpoch(Group.Epoch, 0)));
        }
    }

    /// <summary>Records the temporary leave of a static member. It retains its tasks, except those that it was revoking.</summary>
    public void Suspend(StreamsMember member) => draft.Add(new StreamsGroupRecord.Current(groupId, member.Id, member.Current with
    {
        Epoch = MemberEpochs.LeaveForAWhile,
        State = StreamsMemberState.Stable,
        Revoking = StreamsTasks.None,
        AssignedIn = member.Current.Assigned.Active.ToImmutableDictionary(static task => task, static _ => MemberEpochs.Join),
    }));

    /// <summary>Transfers the tasks of a static member that has left to its new member id.</summary>
    public void Replace(StreamsMember member, string memberId)
    {
        if (memberId != member.Id && Group.Members.ContainsKey(memberId))
        {
            Remove(memberId); // its previous tasks need a new owner
        }

        var target = Group.TargetOf(member.Id);
        AddTombstones(member.Id);
        draft.Add(new StreamsGroupRecord.Member(groupId, memberId, member.Details));
        draft.Add(new StreamsGroupRecord.Target(groupId, memberId, target));
        draft.Add(new StreamsGroupRecord.Current(groupId, memberId, member.Current with { Epoch = MemberEpochs.Join }));
    }

    /// <summary>Starts a new epoch if one of the member's warm-up tasks is ready to become active.</summary>
    public void CheckWarmups(string memberId, StreamsGroupSettings settings, long nowMs)
    {
        var ready = Group.TargetOf(memberId).Warmup
            .Where(task => settings.WarmupReplicas == 0 || !reports.NeedsWarmup(memberId, task, settings, nowMs));

        // Handovers in progress finish first. A warm-up task that was never needed is replaced before the member sees it.
        if (Group.TargetEpoch == Group.Epoch && ready.Any(task =>
            !Group.Members[memberId].Current.Assigned.Warmup.Contains(task) || Group.StateOfMembers == GroupState.Stable))
        {
            RaiseEpoch();
        }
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
    public void Take(string memberId, StreamsMemberDetails details, StreamsTopology topology, StreamsGroupSettings settings)
    {
        var before = Group.Members.GetValueOrDefault(memberId)?.Details;
        if (before != details)
        {
            draft.Add(new StreamsGroupRecord.Member(groupId, memberId, details));
        }

        if (Group.Topology is null)
        {
            draft.Add(new StreamsGroupRecord.Topology(groupId, topology));
        }

        var validatedEpoch = topologies.Of(topology).IsReady ? topology.Epoch : -1;
        var now = new StreamsGroupEpoch(Group.Epoch, topologies.HashOf(topology), validatedEpoch, settings.StandbyReplicas)
        {
            RackTags = string.Join(',', settings.RackTags),
        };
        if (details.NeedsRebalanceAfter(before) || now != Group.Group)
        {
            draft.Add(new StreamsGroupRecord.Epoch(groupId, now with { Value = Group.Epoch + 1 }));
        }
    }

    /// <summary>Computes the target for the present epoch of the group, and records what changes.</summary>
    /// <returns>Null, or why the assignor failed.</returns>
    public string? Assign(StreamsTopology topology, StreamsGroupSettings settings, long nowMs)
    {
        IReadOnlyDictionary<string, TaskAssignment> assigned;
        try
        {
            assigned = StickyTaskAssignor.Assign(InputOf(topology, settings, nowMs));
        }
        catch (Exception e)
        {
            failures.Report("sticky", Group.Epoch, e);
            return failures.LastMessage; // the members keep what they have
        }

        foreach (var memberId in Group.Members.Keys)
        {
            var target = assigned.TryGetValue(memberId, out var tasks)
                ? new StreamsTasks([.. tasks.Active], [.. tasks.Standby], [.. tasks.Warmup])
                : StreamsTasks.None;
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

    private void AddTombstones(string memberId)
    {
        draft.Add(new StreamsGroupRecord.Current(groupId, memberId, null));
        draft.Add(new StreamsGroupRecord.Target(groupId, memberId, null));
        draft.Add(new StreamsGroupRecord.Member(groupId, memberId, null));
    }

    private void RaiseEpoch() => draft.Add(new StreamsGroupRecord.Epoch(
        groupId, (Group.Group ?? new StreamsGroupEpoch(Group.Epoch, 0, -1, null)) with { Value = Group.Epoch + 1 }));

    private TaskAssignorInput InputOf(StreamsTopology topology, StreamsGroupSettings settings, long nowMs)
    {
        var configured = topologies.Of(topology);
        return new TaskAssignorInput(
            Group.Members.Values.ToDictionary(static member => member.Id, member => InputOf(member, settings, nowMs)),
            configured.IsReady ? [.. configured.TaskCounts.SelectMany(static part => Enumerable.Range(0, part.Value).Select(partition => new TaskId(part.Key, partition)))] : [],
            topology.Subtopologies.Where(static part => part.ChangelogTopics.Count > 0).Select(static part => part.Id).ToHashSet(),
            settings.StandbyReplicas)
        { WarmupReplicas = settings.WarmupReplicas };
    }

    private TaskAssignorMember InputOf(StreamsMember member, StreamsGroupSettings settings, long nowMs)
    {
        var (details, tasks) = (member.Details, member.Current.Assigned);
        return new TaskAssignorMember(details.ProcessId, new TaskAssignment(tasks.Active, tasks.Standby) { Warmup = tasks.Warmup })
        {
            Offsets = reports.OffsetsOf(member.Id),
            Location = settings.RackTags.Count == 0 ? [details.RackId] : [.. settings.RackTags.Select(details.TagValue)],
            NeedsWarmup = task => reports.NeedsWarmup(member.Id, task, settings, nowMs),
        };
    }
}
