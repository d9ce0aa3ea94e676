using System.Collections.Immutable;
using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>Members that leave or are removed. When only members of the classic protocol are left, the group becomes a classic one.</summary>
internal sealed class Departures(string groupId, ITopicCatalog topics, MemberUpdates updates)
{
    /// <summary>The epochs of the members that a downgrade found.</summary>
    public IReadOnlyDictionary<string, int>? LastEpochs { get; private set; }

    /// <param name="leaving">Each with the reason.</param>
    public void Remove(GroupDraft<ConsumerGroupLog> draft, IReadOnlyCollection<(ConsumerMember Member, RebalanceCause Cause)> leaving, ConsumerGroupSettings settings)
    {
        foreach (var (member, cause) in leaving)
        {
            draft.NoteGone(member.Id, cause);
            Forget(draft, member.Id);
        }

        if (TryDowngrade(draft, settings))
        {
            return;
        }

        updates.DropUnread(draft);
        updates.RenewEpoch(draft, isDemanded: true);
        if (draft.State.Members.IsEmpty)
        {
            // No heartbeat will compute the empty assignment.
            draft.Add(new ConsumerGroupRecord.TargetEpoch(groupId, new TargetAssignmentEpoch(draft.State.Epoch, ComputedAtMs: 0)));
        }
    }

    /// <summary>A new member takes the place of a static one, with all that it had and was to have.</summary>
    public ConsumerMember Replace(GroupDraft<ConsumerGroupLog> draft, ConsumerMember member, string newMemberId)
    {
        var target = draft.State.TargetOf(member.Id);
        var current = member.Current with { Epoch = MemberEpochs.Join };
        if (member.Current.Epoch != MemberEpochs.LeaveForAWhile)
        {
            draft.NoteGone(member.Id, RebalanceCause.MemberFenced);
        }

        Forget(draft, member.Id);
        draft.Add(new ConsumerGroupRecord.Member(groupId, newMemberId, member.Details));
        draft.Add(new ConsumerGroupRecord.Target(groupId, newMemberId, target));
        draft.Add(new ConsumerGroupRecord.Current(groupId, newMemberId, current));
        return draft.State.Members[newMemberId];
    }

    /// <summary>Makes the group a classic one, in the same generation; its members have to join again.</summary>
    /// <returns>False when it cannot be one, or has no members.</returns>
    public bool TryDowngrade(GroupDraft<ConsumerGroupLog> draft, ConsumerGroupSettings settings)
    {
        var members = draft.State.Members.Values;
        if (!settings.Migration.HasFlag(MigrationPolicy.Downgrade) || draft.State.Members.IsEmpty || draft.State.Members.Count > settings.MaxClassicSize
            || members.Any(static member => member.Details.Classic is null)
            || ClassicMember.CommonProtocols([.. members.Select(static member => member.Details.Classic!)]).FirstOrDefault() is not { } protocol)
        {
            return false;
        }

        // It names no leader: whoever reads it lets the members join again.
        var snapshot = new GroupSnapshot(ClassicGroup.ConsumerProtocolType, draft.State.Epoch, protocol, null, -1, [.. members.Select(member => ToClassic(member, protocol))]);
        LastEpochs = draft.State.Members.ToDictionary(static member => member.Key, static member => member.Value.Current.Epoch);
        draft.End(Tombstones(draft.State), new GroupRecord.Metadata(groupId, snapshot));
        return true;
    }

    /// <summary>Takes all back that the log has, in Kafka's order.</summary>
    public IReadOnlyList<ConsumerGroupRecord> Tombstones(ConsumerGroupLog group)
    {
        List<ConsumerGroupRecord> records =
        [
            .. group.Members.Keys.Select(memberId => new ConsumerGroupRecord.Current(groupId, memberId, null)),
            .. group.Targets.Keys.Select(memberId => new ConsumerGroupRecord.Target(groupId, memberId, null)),
            new ConsumerGroupRecord.TargetEpoch(groupId, null),
            .. group.Members.Keys.Select(memberId => new ConsumerGroupRecord.Member(groupId, memberId, null)),
            .. group.Expressions.Keys.Select(expression => new ConsumerGroupRecord.Expression(groupId, expression, null)),
            new ConsumerGroupRecord.TopicsTombstone(groupId),
            new ConsumerGroupRecord.Group(groupId, null),
        ];
        return records;
    }

    /// <summary>The bytes of an assignment, as a member of the classic protocol reads them.</summary>
    public byte[] AssignmentOf(ConsumerMember member)
    {
        var version = ConsumerSubscription.Read(member.Details.Classic!.Protocols[0].Metadata.Span)?.Version ?? 0;
        return ConsumerAssignment.Write(version, member.Current.Assigned
            .Select(partition => (topics.Find(partition.TopicId)?.Name, partition.Partition)).Where(static partition => partition.Name is not null)
            .GroupBy(static partition => partition.Name!, static partition => partition.Partition));
    }

    private void Forget(GroupDraft<ConsumerGroupLog> draft, string memberId)
    {
        draft.Add(new ConsumerGroupRecord.Current(groupId, memberId, null));
        draft.Add(new ConsumerGroupRecord.Target(groupId, memberId, null));
        draft.Add(new ConsumerGroupRecord.Member(groupId, memberId, null));
    }

    private MemberSnapshot ToClassic(ConsumerMember member, string protocol) => new(
        member.Id, member.Details.InstanceId, member.Details.ClientId, member.Details.ClientHost, member.Details.RebalanceTimeoutMs, member.Details.Classic!.SessionTimeoutMs,
        member.Details.Classic.Protocols.First(offered => offered.Name == protocol).Metadata, AssignmentOf(member));
}
