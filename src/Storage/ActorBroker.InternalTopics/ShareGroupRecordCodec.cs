using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.GroupRecords;
using static ActorBroker.InternalTopics.GroupRecordParts;

namespace ActorBroker.InternalTopics;

/// <summary>The records of share groups (KIP-932) in <c>__consumer_offsets</c>. Types of keys: 10 to 15.</summary>
internal static class ShareGroupRecordCodec
{
    private const short MemberType = 10;
    private const short EpochType = 11;
    private const short TargetEpochType = 12;
    private const short TargetType = 13;
    private const short AssignmentType = 14;
    private const short StatesType = 15;

    /// <summary>A member of a share group has its partitions as soon as it is told of them.</summary>
    private const sbyte StableMember = 0;

    /// <summary>Null when the type is none of these.</summary>
    /// <param name="reader">Behind the type.</param>
    /// <exception cref="ProtocolException">The bytes are not what their version says.</exception>
    public static ShareGroupRecord? Decode(short type, ref ProtocolReader reader, ReadOnlyMemory<byte>? value)
    {
        switch (type)
        {
            case MemberType:
                var member = Key<ShareGroupMemberMetadataKey>(ref reader);
                return new ShareGroupRecord.Member(member.GroupId, member.MemberId, Value<ShareGroupMemberMetadataValue, ShareMember>(value, ToMember));
            case EpochType:
                return new ShareGroupRecord.Epoch(Key<ShareGroupMetadataKey>(ref reader).GroupId, Value<ShareGroupMetadataValue, GroupEpoch>(value, static group => new(group.Epoch, group.MetadataHash)));
            case TargetEpochType:
                return new ShareGroupRecord.TargetEpoch(
                    Key<ShareGroupTargetAssignmentMetadataKey>(ref reader).GroupId,
                    Value<ShareGroupTargetAssignmentMetadataValue, TargetAssignmentEpoch>(value, static target => new(target.AssignmentEpoch, target.AssignmentTimestamp)));
            case TargetType:
                var target = Key<ShareGroupTargetAssignmentMemberKey>(ref reader);
                return new ShareGroupRecord.Target(target.GroupId, target.MemberId, Value<ShareGroupTargetAssignmentMemberValue, PartitionSet>(
                    value, static target => ToSet(target.TopicPartitions.Select(static topic => (topic.TopicId, topic.Partitions)))));
            case AssignmentType:
                var assignment = Key<ShareGroupCurrentMemberAssignmentKey>(ref reader);
                return new ShareGroupRecord.Assignment(assignment.GroupId, assignment.MemberId, Value<ShareGroupCurrentMemberAssignmentValue, ShareMemberAssignment>(
                    value, static told => new(told.MemberEpoch, told.PreviousMemberEpoch, ToSet(told.AssignedPartitions.Select(static topic => (topic.TopicId, topic.Partitions))))));
            case StatesType:
                return new ShareGroupRecord.States(Key<ShareGroupStatePartitionMetadataKey>(ref reader).GroupId, Value<ShareGroupStatePartitionMetadataValue, SharePartitionStates>(value, ToStates));
            default:
                return null;
        }
    }

    public static IRecordKey KeyOf(ShareGroupRecord record) => record switch
    {
        ShareGroupRecord.Member member => new ShareGroupMemberMetadataKey { GroupId = member.GroupId, MemberId = member.MemberId },
        ShareGroupRecord.Epoch => new ShareGroupMetadataKey { GroupId = record.GroupId },
        ShareGroupRecord.TargetEpoch => new ShareGroupTargetAssignmentMetadataKey { GroupId = record.GroupId },
        ShareGroupRecord.Target target => new ShareGroupTargetAssignmentMemberKey { GroupId = target.GroupId, MemberId = target.MemberId },
        ShareGroupRecord.Assignment assignment => new ShareGroupCurrentMemberAssignmentKey { GroupId = assignment.GroupId, MemberId = assignment.MemberId },
        _ => new ShareGroupStatePartitionMetadataKey { GroupId = record.GroupId },
    };

    /// <summary>Null for a tombstone.</summary>
    public static IRecordValue? ValueOf(ShareGroupRecord record) => record switch
    {
        ShareGroupRecord.Member { Value: { } member } => new ShareGroupMemberMetadataValue
        {
            RackId = member.RackId,
            ClientId = member.ClientId,
            ClientHost = member.ClientHost,
            SubscribedTopicNames = [.. member.Topics],
        },
        ShareGroupRecord.Epoch { Value: { } epoch } => new ShareGroupMetadataValue { Epoch = epoch.Value, MetadataHash = epoch.TopicsHash },
        ShareGroupRecord.TargetEpoch { Value: { } epoch } => new ShareGroupTargetAssignmentMetadataValue { AssignmentEpoch = epoch.Value, AssignmentTimestamp = epoch.ComputedAtMs },
        ShareGroupRecord.Target { Value: { } partitions } => new ShareGroupTargetAssignmentMemberValue
        {
            TopicPartitions = [.. partitions.Topics.Select(topic => new ShareGroupTargetAssignmentMemberValue.TopicPartition { TopicId = topic.Value, Partitions = [.. partitions[topic]] })],
        },
        ShareGroupRecord.Assignment { Value: { } assignment } => new ShareGroupCurrentMemberAssignmentValue
        {
            MemberEpoch = assignment.Epoch,
            PreviousMemberEpoch = assignment.PreviousEpoch,
            State = StableMember,
            AssignedPartitions =
                [.. assignment.Partitions.Topics.Select(topic => new ShareGroupCurrentMemberAssignmentValue.TopicPartitions { TopicId = topic.Value, Partitions = [.. assignment.Partitions[topic]] })],
        },
        ShareGroupRecord.States { Value: { } states } => new ShareGroupStatePartitionMetadataValue
        {
            InitializingTopics = ToTopics(states.Beginning, states.Names),
            InitializedTopics = ToTopics(states.Begun, states.Names),
            DeletingTopics = [.. states.Ending.Select(topic => new ShareGroupStatePartitionMetadataValue.TopicInfo { TopicId = topic.Value, TopicName = states.Names.GetValueOrDefault(topic, "") })],
        },
        _ => null,
    };

    private static ShareMember ToMember(ShareGroupMemberMetadataValue value) => new(value.RackId, value.ClientId, value.ClientHost, [.. value.SubscribedTopicNames]);

    private static SharePartitionStates ToStates(ShareGroupStatePartitionMetadataValue value)
    {
        var named = value.InitializingTopics.Concat(value.InitializedTopics).Select(static topic => (topic.TopicId, topic.TopicName)).Concat(value.DeletingTopics.Select(static topic => (topic.TopicId, topic.TopicName)));
        return new SharePartitionStates(
            ImmutableDictionary<TopicId, string>.Empty.SetItems(named.Select(static topic => KeyValuePair.Create(new TopicId(topic.TopicId), topic.TopicName))),
            ToSet(value.InitializingTopics.Select(static topic => (topic.TopicId, topic.Partitions))),
            ToSet(value.InitializedTopics.Select(static topic => (topic.TopicId, topic.Partitions))),
            [.. value.DeletingTopics.Select(static topic => new TopicId(topic.TopicId))]);
    }

    private static List<ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo> ToTopics(PartitionSet partitions, ImmutableDictionary<TopicId, string> names) =>
        [.. partitions.Topics.Select(topic => new ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo { TopicId = topic.Value, TopicName = names.GetValueOrDefault(topic, ""), Partitions = [.. partitions[topic]] })];
}
