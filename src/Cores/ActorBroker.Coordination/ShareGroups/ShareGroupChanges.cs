using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;
using ActorBroker.Model.Configs;

namespace ActorBroker.Coordination.ShareGroups;

/// <summary>The changes of a share group, as records on a draft.</summary>
internal sealed class ShareGroupChanges(string groupId, GroupDraft<ShareGroupLog> draft, ITopicCatalog topics)
{
    private static readonly SimpleAssignor Assignor = new();

    private ShareGroupLog Group => draft.State;

    public void Remove(string memberId)
    {
        if (Group.Assignments.ContainsKey(memberId))
        {
            draft.Add(new ShareGroupRecord.Assignment(groupId, memberId, null));
        }

        if (Group.Targets.ContainsKey(memberId))
        {
            draft.Add(new ShareGroupRecord.Target(groupId, memberId, null));
        }

        draft.Add(new ShareGroupRecord.Member(groupId, memberId, null));
    }

    /// <summary>Counts the epoch up when the members or their topics have changed, or a partition can be read that nobody has.</summary>
    public void FollowTopics(bool isChanged)
    {
        var subscribed = Subscribed();
        var hash = topics.HashOf(subscribed);
        var assigned = PartitionSet.Of(Group.Targets.Values.SelectMany(static partitions => partitions));
        if (isChanged || Group.Epoch is not { } epoch || epoch.TopicsHash != hash || (Group.TargetEpoch?.Value >= epoch.Value && !Readable(subscribed).IsSubsetOf(assigned)))
        {
            draft.Add(new ShareGroupRecord.Epoch(groupId, new GroupEpoch(Group.EpochOrFirst + 1, hash)));
            if (Group.Members.IsEmpty)
            {
                // No heartbeat will compute the empty assignment.
                draft.Add(new ShareGroupRecord.TargetEpoch(groupId, new TargetAssignmentEpoch(Group.EpochOrFirst, ComputedAtMs: 0)));
            }
        }
    }

    /// <summary>Deals the partitions anew when the group has changed since, but not too soon after the last time.</summary>
    public void Assign(ShareGroupConfig config, long nowMs)
    {
        if (Group.Epoch is not { } epoch || (Group.TargetEpoch is { } last && (last.Value >= epoch.Value || !AssignmentInterval.IsOver(last.ComputedAtMs, config.AssignmentIntervalMs, nowMs))))
        {
            return;
        }

        var subscribed = Subscribed();
        var members = Group.Members.ToDictionary(
            static member => member.Key,
            member => new AssignorMember(null, member.Value.RackId, subscribed.Where(topic => member.Value.Topics.Contains(topic.Name)).Select(static topic => topic.Id).ToHashSet(), Group.TargetOf(member.Key)));
        var input = new AssignorInput(members, subscribed.ToDictionary(static topic => topic.Id, static topic => topic.PartitionCount)) { Offered = Readable(subscribed) };
        foreach (var (memberId, partitions) in Assignor.Assign(input))
        {
            if (!Group.Targets.TryGetValue(memberId, out var before) || !before.Equals(partitions))
            {
                draft.Add(new ShareGroupRecord.Target(groupId, memberId, partitions));
            }
        }

        draft.Add(new ShareGroupRecord.TargetEpoch(groupId, new TargetAssignmentEpoch(epoch.Value, nowMs)));
    }

    /// <summary>Gives a member what it is meant to have: in a share group nobody has to let go first.</summary>
    /// <returns>Whether it has other partitions now.</returns>
    public bool Reconcile(string memberId)
    {
        var before = Group.Assignments.GetValueOrDefault(memberId);
        var epoch = Group.TargetEpoch?.Value ?? 0;
        var partitions = Group.TargetOf(memberId);
        if (before is not null && before.Epoch == epoch && before.Partitions.Equals(partitions))
        {
            return false;
        }

        draft.Add(new ShareGroupRecord.Assignment(groupId, memberId, new ShareMemberAssignment(epoch, before?.Epoch ?? 0, partitions)));
        return before is null || !before.Partitions.Equals(partitions);
    }

    /// <summary>Takes note of the partitions that members want to read and nobody has begun, and forgets those that are gone.</summary>
    public void BeginStates()
    {
        var (states, subscribed) = (Group.States, Subscribed());
        bool Exists(TopicIdPartition partition) => topics.Find(partition.TopicId) is not null;

        var fresh = PartitionSet.Of(subscribed.SelectMany(static topic => Enumerable.Range(0, topic.PartitionCount).Select(index => new TopicIdPartition(topic.Id, index)))
            .Where(partition => !states.Begun.Contains(partition) && !states.Beginning.Contains(partition)));
        var (begun, beginning) = (states.Begun.Where(Exists), states.Beginning.Where(Exists));
        if (fresh.Count > 0 || begun.Count < states.Begun.Count || beginning.Count < states.Beginning.Count)
        {
            draft.Add(new ShareGroupRecord.States(groupId, Named(begun, beginning.Union(fresh), states.Ending, states.Names.SetItems(subscribed.Select(static topic => KeyValuePair.Create(topic.Id, topic.Name))))));
        }
    }

    /// <summary>Partitions can be read since their states are there.</summary>
    /// <param name="names">Of topics that the group may not know; null for none: what it does not wait for any more is left alone then.</param>
    public void Begun(PartitionSet partitions, ImmutableDictionary<TopicId, string>? names)
    {
        var states = Group.States;
        var begun = (names is null ? partitions.Intersect(states.Beginning) : partitions).Except(states.Begun);
        if (begun.Count > 0)
        {
            draft.Add(new ShareGroupRecord.States(groupId, Named(states.Begun.Union(begun), states.Beginning.Except(begun), states.Ending, names is null ? states.Names : states.Names.SetItems(names))));
        }
    }

    /// <summary>Begins the next epoch, whatever has changed.</summary>
    public void MoveOn() => draft.Add(new ShareGroupRecord.Epoch(groupId, new GroupEpoch(Group.EpochOrFirst + 1, Group.Epoch?.TopicsHash ?? 0)));

    /// <summary>Lets go of the partitions of topics.</summary>
    /// <returns>Those whose states are to be deleted.</returns>
    public PartitionSet End(IReadOnlySet<TopicId>? topics)
    {
        var states = Group.States;
        bool IsMeant(TopicIdPartition partition) => topics is null || topics.Contains(partition.TopicId);

        var ending = states.Begun.Union(states.Beginning).Where(IsMeant);
        if (ending.Count > 0)
        {
            draft.Add(new ShareGroupRecord.States(groupId, Named(states.Begun.Except(ending), states.Beginning.Except(ending), states.Ending.Union(ending.Topics), states.Names)));
        }

        return ending;
    }

    /// <summary>The states of topics are deleted.</summary>
    public void Ended(IReadOnlySet<TopicId> topics)
    {
        var states = Group.States;
        if (states.Ending.Overlaps(topics))
        {
            draft.Add(new ShareGroupRecord.States(groupId, Named(states.Begun, states.Beginning, states.Ending.Except(topics), states.Names)));
        }
    }

    public void DropDeletedTopics()
    {
        if (WithoutDeletedTopics(Group.States, topics, keepsReturnable: true) is var remaining
            && !ReferenceEquals(remaining, Group.States))
        {
            draft.Add(new ShareGroupRecord.States(groupId, remaining));
        }
    }

    /// <summary>Returns the states of the topics that still exist under their current names, or the same instance.</summary>
    /// <param name="keepsReturnable">Whether deleted topics that can return count as existing.</param>
    public static SharePartitionStates WithoutDeletedTopics(SharePartitionStates states, ITopicCatalog topics, bool keepsReturnable = false)
    {
        var deleted = states.Names.Keys.Where(id => topics.Find(id) is null && !(keepsReturnable && topics.CanReturn(id))).ToHashSet();
        var names =
            states.Names.SetItems(states.Names.Select(one => KeyValuePair.Create(one.Key, topics.Find(one.Key)?.Name ?? one.Value)));
        bool Exists(TopicIdPartition partition) => !deleted.Contains(partition.TopicId);

        return deleted.Count == 0 && names.All(one => states.Names[one.Key] == one.Value)
            ? states
            : Named(states.Begun.Where(Exists), states.Beginning.Where(Exists), states.Ending.Except(deleted), names);
    }

    private static SharePartitionStates Named(PartitionSet begun, PartitionSet beginning, ImmutableHashSet<TopicId> ending, ImmutableDictionary<TopicId, string> names)
    {
        var known = begun.Topics.Concat(beginning.Topics).Concat(ending).ToHashSet();
        return new SharePartitionStates(names.RemoveRange(names.Keys.Where(id => !known.Contains(id))), beginning, begun, ending);
    }

    private List<CatalogTopic> Subscribed() =>
        [.. Group.Members.Values.SelectMany(static member => member.Topics).Distinct().Order(StringComparer.Ordinal).Select(name => topics.Find(name)).OfType<CatalogTopic>()];

    private PartitionSet Readable(List<CatalogTopic> subscribed)
    {
        var counts = subscribed.ToDictionary(static topic => topic.Id, static topic => topic.PartitionCount);
        return Group.States.Begun.Where(partition => counts.TryGetValue(partition.TopicId, out var count) && partition.Partition < count);
    }
}
