using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.ShareGroups;

/// <summary>Says how far a share group is with its partitions. Nobody has to give one up before others get it, so that members wait only to be told.</summary>
internal static class ShareGroupExplanation
{
    /// <summary>How many partitions are named that cannot be read yet.</summary>
    private const int MaxPartitions = 5;

    public static IReadOnlyList<MemberExplanation> Of(ShareGroupLog group, MemberDeadlines deadlines, int sessionTimeoutMs) =>
        [.. group.Members.Select(member => Explain(member.Key, member.Value, IsTold(group, member.Key), deadlines.Find(member.Key, MemberDuty.Heartbeat), sessionTimeoutMs))];

    public static GroupState ProgressOf(ShareGroupLog group) =>
        group.Members.IsEmpty ? GroupState.Empty
        : group.TargetEpoch is not { } target || target.Value < group.EpochOrFirst ? GroupState.Assigning
        : group.Members.Keys.All(memberId => IsTold(group, memberId)) ? GroupState.Stable
        : GroupState.Reconciling;

    /// <summary>Partitions are read as soon as their states have begun, which the coordinators of states may keep waiting.</summary>
    public static string? ObstacleOf(ShareGroupLog group)
    {
        var (waiting, names) = (group.States.Beginning, group.States.Names);
        if (waiting.Count == 0 || group.Members.IsEmpty)
        {
            return null;
        }

        var named = waiting.Take(MaxPartitions).Select(partition => $"{names.GetValueOrDefault(partition.TopicId) ?? partition.TopicId.ToString()}-{partition.Partition}");
        return "The group's share state for "
            + $"{string.Join(", ", named)}{(waiting.Count > MaxPartitions ? $" and {waiting.Count - MaxPartitions} more" : "")} "
            + "cannot be stored yet: __share_group_state must be available.";
    }

    private static bool IsTold(ShareGroupLog group, string memberId) => group.Assignments.GetValueOrDefault(memberId)?.Epoch >= (group.TargetEpoch?.Value ?? 0);

    private static MemberExplanation Explain(string memberId, ShareMember member, bool isTold, long? sessionEndMs, int sessionTimeoutMs) => new(
        memberId, null, member.ClientId, member.ClientHost, sessionEndMs - sessionTimeoutMs, isTold ? MissingStep.None : MissingStep.Heartbeat, isTold ? null : sessionEndMs, PartitionSet.Empty, []);
}
