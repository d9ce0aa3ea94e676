using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>Asks for the epochs, members and assignments of a consumer group.</summary>
public sealed record DescribeConsumerGroup(RequestToken Token) : ModernGroupRequest(Token, GroupType.Consumer)
{
    public override DescribedConsumerGroup Refuse(CoordinatorError error) => DescribedConsumerGroup.Failed(error);
}

/// <param name="AssignorName">The one that assigns at present.</param>
public sealed record DescribedConsumerGroup(
    CoordinatorError Error, GroupState State, int GroupEpoch, int AssignmentEpoch, string AssignorName, IReadOnlyList<DescribedConsumer> Members) : ModernGroupReply(Error)
{
    public static DescribedConsumerGroup Failed(CoordinatorError error) => new(error, GroupState.Dead, 0, 0, "", []);

    public override DescribedConsumerGroup Refuse(CoordinatorError error) => Failed(error);
}

/// <param name="Assignment">What the member has, or has not given up yet.</param>
/// <param name="Target">What it is to have in the end.</param>
public sealed record DescribedConsumer(string MemberId, int MemberEpoch, MemberDetails Details, PartitionSet Assignment, PartitionSet Target);
