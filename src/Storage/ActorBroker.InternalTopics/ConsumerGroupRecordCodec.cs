using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.GroupRecords;
using static ActorBroker.InternalTopics.GroupRecordParts;
using Current = ActorBroker.Protocol.GroupRecords.ConsumerGroupCurrentMemberAssignmentValue;
using Target = ActorBroker.Protocol.GroupRecords.ConsumerGroupTargetAssignmentMemberValue;

namespace ActorBroker.InternalTopics;

/// <summary>The records of consumer groups (KIP-848) in <c>__consumer_offsets</c>. Types of keys: 3 to 8, and 16.</summary>
internal static class ConsumerGroupRecordCodec
{
    private const short GroupType = 3;
    private const short TopicsType = 4;
    private const short MemberType = 5;
    private const short TargetEpochType = 6;
    private const short TargetType = 7;
    private const short CurrentType = 8;
    private const short ExpressionType = 16;

    /// <summary>Null when the type is none of these.</summary>
    /// <param name="reader">Behind the type.</param>
    /// <exception cref="ProtocolException">The bytes are not what their version says.</exception>
    public static ConsumerGroupRecord? Decode(short type, ref ProtocolReader reader, ReadOnlyMemory<byte>? value)
    {
        switch (type)
        {
            case GroupType:
                return new ConsumerGroupRecord.Group(Key<ConsumerGroupMetadataKey>(ref reader).GroupId, Value<ConsumerGroupMetadataValue, GroupEpoch>(value, static group => new(group.Epoch, group.MetadataHash)));
            case TopicsType:
                return new ConsumerGroupRecord.TopicsTombstone(Key<ConsumerGroupPartitionMetadataKey>(ref reader).GroupId);
            case MemberType:
                var member = Key<ConsumerGroupMemberMetadataKey>(ref reader);
                return new ConsumerGroupRecord.Member(member.GroupId, member.MemberId, Value<ConsumerGroupMemberMetadataValue, MemberDetails>(value, ToDetails));
            case TargetEpochType:
                return new ConsumerGroupRecord.TargetEpoch(Key<ConsumerGroupTargetAssignmentMetadataKey>(ref reader).GroupId,
                    Value<ConsumerGroupTargetAssignmentMetadataValue, TargetAssignmentEpoch>(value, static target => new(target.AssignmentEpoch, target.AssignmentTimestamp)));
            case TargetType:
                var target = Key<ConsumerGroupTargetAssignmentMemberKey>(ref reader);
                return new ConsumerGroupRecord.Target(target.GroupId, target.MemberId, Value<Target, PartitionSet>(value, static target => ToSet(target.TopicPartitions.Select(static topic => (topic.TopicId, topic.Partitions)))));
            case CurrentType:
                var current = Key<ConsumerGroupCurrentMemberAssignmentKey>(ref reader);
                return new ConsumerGroupRecord.Current(current.GroupId, current.MemberId, Value<Current, CurrentAssignment>(value, ToCurrent));
            case ExpressionType:
                var expression = Key<ConsumerGroupRegularExpressionKey>(ref reader);
                return new ConsumerGroupRecord.Expression(expression.GroupId, expression.RegularExpression,
                    Value<ConsumerGroupRegularExpressionValue, ResolvedExpression>(value, static resolved => new([.. resolved.Topics], resolved.Version, resolved.Timestamp)));
            default:
                return null;
        }
    }

    public static IRecordKey KeyOf(ConsumerGroupRecord record) => record switch
    {
        ConsumerGroupRecord.Group => new ConsumerGroupMetadataKey { GroupId = record.GroupId },
        ConsumerGroupRecord.TopicsTombstone => new ConsumerGroupPartitionMetadataKey { GroupId = record.GroupId },
        ConsumerGroupRecord.Member member => new ConsumerGroupMemberMetadataKey { GroupId = record.GroupId, MemberId = member.MemberId },
        ConsumerGroupRecord.TargetEpoch => new ConsumerGroupTargetAssignmentMetadataKey { GroupId = record.GroupId },
        ConsumerGroupRecord.Target target => new ConsumerGroupTargetAssignmentMemberKey { GroupId = record.GroupId, MemberId = target.MemberId },
        ConsumerGroupRecord.Current current => new ConsumerGroupCurrentMemberAssignmentKey { GroupId = record.GroupId, MemberId = current.MemberId },
        ConsumerGroupRecord.Expression expression => new ConsumerGroupRegularExpressionKey { GroupId = record.GroupId, RegularExpression = expression.Text },
        _ => throw new ArgumentOutOfRangeException(nameof(record), record, "Not a record of a consumer group."),
    };

    /// <summary>Null for a tombstone.</summary>
    public static IRecordValue? ValueOf(ConsumerGroupRecord record) => record switch
    {
        ConsumerGroupRecord.Group { Value: { } group } => new ConsumerGroupMetadataValue { Epoch = group.Value, MetadataHash = group.TopicsHash },
        ConsumerGroupRecord.Member { Value: { } details } => FromDetails(details),
        ConsumerGroupRecord.TargetEpoch { Value: { } target } => new ConsumerGroupTargetAssignmentMetadataValue { AssignmentEpoch = target.Value, AssignmentTimestamp = target.ComputedAtMs },
        ConsumerGroupRecord.Target { Value: { } partitions } => new Target
        {
            TopicPartitions = [.. partitions.Topics.Select(topic => new Target.TopicPartition { TopicId = topic.Value, Partitions = [.. partitions[topic]] })],
        },
        ConsumerGroupRecord.Current { Value: { } current } => new Current
        {
            MemberEpoch = current.Epoch,
            PreviousMemberEpoch = current.PreviousEpoch,
            State = (sbyte)current.State,
            AssignedPartitions = FromSet(current.Assigned, current),
            PartitionsPendingRevocation = FromSet(current.Revoking, current),
        },
        ConsumerGroupRecord.Expression { Value: { } resolved } => new ConsumerGroupRegularExpressionValue
        {
            Topics = [.. resolved.Topics],
            Version = resolved.Version,
            Timestamp = resolved.ResolvedAtMs,
        },
        _ => null,
    };

    private static MemberDetails ToDetails(ConsumerGroupMemberMetadataValue member) => new(
        member.InstanceId, member.RackId, member.ClientId, member.ClientHost, MemberDetails.Sorted(member.SubscribedTopicNames),
        string.IsNullOrEmpty(member.SubscribedTopicRegex) ? null : member.SubscribedTopicRegex, member.RebalanceTimeoutMs, member.ServerAssignor,
        member.ClassicMemberMetadata is { } classic
            ? new ClassicMember(classic.SessionTimeoutMs, [.. classic.SupportedProtocols.Select(static protocol => new GroupProtocol(protocol.Name, protocol.Metadata))])
            : null);

    private static ConsumerGroupMemberMetadataValue FromDetails(MemberDetails details) => new()
    {
        InstanceId = details.InstanceId,
        RackId = details.RackId,
        ClientId = details.ClientId,
        ClientHost = details.ClientHost,
        SubscribedTopicNames = [.. details.TopicNames],
        SubscribedTopicRegex = details.TopicExpression ?? "",
        RebalanceTimeoutMs = details.RebalanceTimeoutMs,
        ServerAssignor = details.ServerAssignor,
        ClassicMemberMetadata = details.Classic is { } classic
            ? new()
            {
                SessionTimeoutMs = classic.SessionTimeoutMs,
                SupportedProtocols = [.. classic.Protocols.Select(static protocol => new ConsumerGroupMemberMetadataValue.ClassicProtocol { Name = protocol.Name, Metadata = protocol.Metadata })],
            }
            : null,
    };

    private static CurrentAssignment ToCurrent(Current current) => new(
        current.MemberEpoch, current.PreviousMemberEpoch, Enum.IsDefined((MemberState)current.State) ? (MemberState)current.State : MemberState.Unknown,
        ToSet(current.AssignedPartitions.Select(static topic => (topic.TopicId, topic.Partitions))),
        ToSet(current.PartitionsPendingRevocation.Select(static topic => (topic.TopicId, topic.Partitions))),
        ImmutableDictionary<TopicIdPartition, int>.Empty.SetItems(current.AssignedPartitions.Concat(current.PartitionsPendingRevocation).SelectMany(topic =>
            WithEpochs(topic.Partitions, partition => new TopicIdPartition(new TopicId(topic.TopicId), partition), topic.AssignmentEpochs, current.MemberEpoch))));

    private static List<Current.TopicPartitions> FromSet(PartitionSet partitions, CurrentAssignment current) => [.. partitions.Topics.Select(topic => new Current.TopicPartitions
    {
        TopicId = topic.Value,
        Partitions = [.. partitions[topic]],
        AssignmentEpochs = [.. partitions[topic].Select(partition => current.AssignedIn.GetValueOrDefault(new TopicIdPartition(topic, partition), current.Epoch))],
    })];
}
