using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>What a member says leads to: perhaps to a new epoch of the group, then perhaps to a new target, and then to a step of the member towards it (KIP-848).</summary>
internal sealed class MemberUpdates(
    string groupId, ITopicCatalog topics, TargetAssignments targets, MemberDeadlines deadlines, WithheldPartitions withheld)
{
    /// <summary>The version of the catalog in which the subscribed topics are as the log has them.</summary>
    private long comparedVersion = -1;
    private PartitionSelection? comparedWithheld;

    /// <summary>Records what a member says, and what comes of it.</summary>
    /// <param name="member">As it was; new ones and those that take a place are without a subscription or with that of their predecessor.</param>
    /// <param name="owned">What it says it owns; null when it did not say.</param>
    /// <returns>Null when the assignor failed: nothing that was recorded counts.</returns>
    public ConsumerMember? Take(GroupDraft<ConsumerGroupLog> draft, ConsumerMember member, MemberDetails details, PartitionSet? owned, ConsumerGroupSettings settings, long nowMs)
    {
        var before = draft.State;
        if (!before.Members.ContainsKey(member.Id) || !details.Equals(member.Details))
        {
            draft.Add(new ConsumerGroupRecord.Member(groupId, member.Id, details));
        }

        var isOther = !details.TopicNames.AsSpan().SequenceEqual(member.Details.TopicNames.AsSpan());
        var isOtherExpression = (details.TopicExpression ?? "") != (member.Details.TopicExpression ?? "");
        var readsOther = isOther || (isOtherExpression && !before.TopicsOf(details).ToHashSet().SetEquals(before.TopicsOf(member.Details)));
        DropUnread(draft);
        var changesAssignor = details.ServerAssignor != before.Members.GetValueOrDefault(member.Id)?.Details.ServerAssignor
            && targets.AssignorOf(draft.State) != targets.AssignorOf(before);
        RenewEpoch(draft, readsOther || changesAssignor);
        if (IsTargetDue(draft.State, settings, nowMs) && !targets.TryRenew(draft, nowMs))
        {
            return null;
        }

        Approach(draft, member.Id, owned, isOther || isOtherExpression, nowMs);
        return draft.State.Members[member.Id];
    }

    /// <summary>The topics of expressions that nobody has any more.</summary>
    public void DropUnread(GroupDraft<ConsumerGroupLog> draft)
    {
        foreach (var expression in draft.State.Expressions.Keys.Where(expression => !draft.State.ExpressionReaders.ContainsKey(expression)).ToList())
        {
            draft.Add(new ConsumerGroupRecord.Expression(groupId, expression, null));
        }
    }

    /// <summary>Begins an epoch when the members read other topics, or the topics are not as they were.</summary>
    public void RenewEpoch(GroupDraft<ConsumerGroupLog> draft, bool isDemanded)
    {
        var version = topics.Version;
        if (!isDemanded && version == comparedVersion && ReferenceEquals(withheld.Current, comparedWithheld))
        {
            return;
        }

        var hash = topics.HashOf(draft.State.SubscribedTopics.Order(StringComparer.Ordinal).Select(topics.Find).OfType<CatalogTopic>());
        hash ^= withheld.Hash;
        if (isDemanded || (draft.State.Group?.TopicsHash ?? 0) != hash)
        {
            draft.Add(new ConsumerGroupRecord.Group(groupId, new GroupEpoch(draft.State.Epoch + 1, hash)));
            comparedWithheld = null;
        }
        else
        {
            comparedVersion = version;
            comparedWithheld = withheld.Current;
        }
    }

    private static bool IsTargetDue(ConsumerGroupLog group, ConsumerGroupSettings settings, long nowMs) =>
        group.TargetEpoch < group.Epoch && (group.Target is not { } last || AssignmentInterval.IsOver(last.ComputedAtMs, settings.AssignmentIntervalMs, nowMs));

    private void Approach(GroupDraft<ConsumerGroupLog> draft, string memberId, PartitionSet? owned, bool isSubscriptionChanged, long nowMs)
    {
        var group = draft.State;
        var (_, details, current) = group.Members[memberId];
        if (!isSubscriptionChanged && current.State == MemberState.Stable && current.Epoch == group.TargetEpoch)
        {
            return;
        }

        HashSet<TopicId> subscribed = [.. group.TopicsOf(details).Select(topics.Find).OfType<CatalogTopic>().Select(static topic => topic.Id)];
        var unsubscribed = isSubscriptionChanged ? current.Assigned.Where(partition => !subscribed.Contains(partition.TopicId)) : PartitionSet.Empty;
        var target = withheld.RemoveFrom(group.TargetOf(memberId).Where(partition => subscribed.Contains(partition.TopicId)));
        var next = new Reconciliation(memberId, group.TargetEpoch, target, owned, group.Owners).Next(current, unsubscribed);
        if (next.Equals(current))
        {
            return;
        }

        draft.Add(new ConsumerGroupRecord.Current(groupId, memberId, next));
        if (next.State == MemberState.UnrevokedPartitions)
        {
            deadlines.Set(memberId, MemberDuty.Revoke, nowMs + details.RebalanceTimeoutMs);
        }
        else
        {
            deadlines.Clear(memberId, MemberDuty.Revoke);
        }
    }
}
