using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>A member commits in its epoch, or in an earlier one what it has had since then (KIP-1251).</summary>
internal sealed class ConsumerOffsetRules(ITopicCatalog topics)
{
    public CoordinatorError CheckCommit(GroupRequest.CommitOffsets request, ConsumerGroupLog group)
    {
        var isNobody = request.GenerationId < 0 && request.MemberId.Length == 0 && request.GroupInstanceId is null;
        if ((request.GenerationId < 0 && group.Members.IsEmpty) || (request.Transaction is not null && isNobody))
        {
            // A simple consumer, which assigns itself, a tool that resets offsets, or a producer that does not know the group's members.
            return CoordinatorError.None;
        }

        if (!group.Members.TryGetValue(request.MemberId, out var member))
        {
            return CoordinatorError.UnknownMemberId;
        }

        if (member.Details.Classic is null && request is { Transaction: null, KnowsMemberEpochs: false })
        {
            return CoordinatorError.UnsupportedVersion;
        }

        var current = member.Current;
        var isAllowed = request.GenerationId == current.Epoch
            || (request.GenerationId < current.Epoch && request.Offsets.All(offset => IsOfEpoch(offset.Partition, current, request.GenerationId)));
        return isAllowed ? CoordinatorError.None : WrongEpoch(member);
    }

    public static CoordinatorError CheckFetch(GroupRequest.FetchOffsets request, ConsumerGroupLog group)
    {
        if (request is { MemberId: null, MemberEpoch: < 0 })
        {
            return CoordinatorError.None;
        }

        return !group.Members.TryGetValue(request.MemberId ?? "", out var member) ? CoordinatorError.UnknownMemberId
            : request.MemberEpoch != member.Current.Epoch ? WrongEpoch(member)
            : CoordinatorError.None;
    }

    private bool IsOfEpoch(TopicPartition partition, CurrentAssignment current, int epoch) =>
        topics.Find(partition.Topic) is { } topic && current.AssignedIn.TryGetValue(new TopicIdPartition(topic.Id, partition.Partition), out var since) && since <= epoch;

    private static CoordinatorError WrongEpoch(ConsumerMember member) => member.Details.Classic is null ? CoordinatorError.StaleMemberEpoch : CoordinatorError.IllegalGeneration;
}
