using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>A member commits in its epoch, or in an earlier one the partitions of tasks that it has had since then (KIP-1251).</summary>
internal static class StreamsOffsetRules
{
    public static CoordinatorError CheckCommit(GroupRequest.CommitOffsets request, StreamsGroupLog group)
    {
        var isNobody = request.GenerationId < 0 && request.MemberId.Length == 0 && request.GroupInstanceId is null;
        if ((request.GenerationId < 0 && group.Members.IsEmpty) || (request.Transaction is not null && isNobody))
        {
            return CoordinatorError.None; // a tool that resets offsets, or a producer that does not know the group's members
        }

        if (!group.Members.TryGetValue(request.MemberId, out var member))
        {
            return CoordinatorError.UnknownMemberId;
        }

        if (request is { Transaction: null, KnowsMemberEpochs: false })
        {
            return CoordinatorError.UnsupportedVersion;
        }

        var epoch = request.GenerationId;
        return epoch == member.Current.Epoch || (epoch < member.Current.Epoch && request.Offsets.All(offset => IsOfEpoch(offset.Partition, group, member.Current, epoch)))
            ? CoordinatorError.None : CoordinatorError.StaleMemberEpoch;
    }

    public static CoordinatorError CheckFetch(GroupRequest.FetchOffsets request, StreamsGroupLog group) =>
        request is { MemberId: null, MemberEpoch: < 0 } ? CoordinatorError.None
        : !group.Members.TryGetValue(request.MemberId ?? "", out var member) ? CoordinatorError.UnknownMemberId
        : request.MemberEpoch != member.Current.Epoch ? CoordinatorError.StaleMemberEpoch
        : CoordinatorError.None;

    private static bool IsOfEpoch(TopicPartition partition, StreamsGroupLog group, CurrentTasks current, int epoch) =>
        group.Topology?.ReaderOf(partition.Topic) is { } part && current.AssignedIn.TryGetValue(new TaskId(part.Id, partition.Partition), out var since) && since <= epoch;
}
