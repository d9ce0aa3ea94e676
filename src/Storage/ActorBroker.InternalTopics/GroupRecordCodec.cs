using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.GroupRecords;
using static ActorBroker.InternalTopics.GroupRecordParts;

namespace ActorBroker.InternalTopics;

/// <summary>The records of <c>__consumer_offsets</c>. Types of keys: 0 and 1 an offset, 2 a classic group; those of other types of groups are in <see cref="ConsumerGroupRecordCodec"/>, <see cref="ShareGroupRecordCodec"/> and <see cref="StreamsGroupRecordCodec"/>, and others are left alone.</summary>
public sealed class GroupRecordCodec : CoordinatorCodec<GroupRecord>
{
    private const short LegacyOffsetType = 0;
    private const short OffsetType = 1;
    private const short GroupType = 2;

    private const short GroupValueVersion = 3;
    private const short OffsetValueVersion = 3;

    /// <summary>Of all records of groups that the coordinator assigns.</summary>
    private const short ModernGroupValueVersion = 0;

    /// <summary>The first with a place for the topic's id.</summary>
    private const short IdentifiedOffsetValueVersion = 4;

    /// <summary>The only value version with a place for an explicit expiry.</summary>
    private const short ExpiringOffsetValueVersion = 1;

    public static GroupRecordCodec Instance { get; } = new();

    /// <summary>Deletes an offset that nobody can have. Kafka's tools would take a batch without records for a gap in the log.</summary>
    public override GroupRecord Placeholder { get; } = new GroupRecord.OffsetTombstone("__leadership_check", new TopicPartition(TopicName.ConsumerOffsets, -1));

    public override string IdOf(GroupRecord record) => record.GroupId;

    public override GroupRecord? Decode(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value)
    {
        var reader = new ProtocolReader(key);
        var type = reader.ReadInt16();
        switch (type)
        {
            case LegacyOffsetType or OffsetType:
                var offsetKey = Key<OffsetCommitKey>(ref reader);
                var partition = new TopicPartition(offsetKey.Topic, offsetKey.Partition);
                return value is { } offset
                    ? new GroupRecord.OffsetCommit(offsetKey.Group, partition, DecodeOffset(offset))
                    : new GroupRecord.OffsetTombstone(offsetKey.Group, partition);
            case GroupType:
                var groupKey = Key<GroupMetadataKey>(ref reader);
                return value is { } metadata
                    ? new GroupRecord.Metadata(groupKey.Group, DecodeGroup(metadata))
                    : new GroupRecord.MetadataTombstone(groupKey.Group);
            case SteeringRecordCodec.Type:
                return SteeringRecordCodec.Decode(ref reader, value);
            default:
                return (GroupRecord?)ConsumerGroupRecordCodec.Decode(type, ref reader, value) ?? (GroupRecord?)ShareGroupRecordCodec.Decode(type, ref reader, value)
                    ?? StreamsGroupRecordCodec.Decode(type, ref reader, value);
        }
    }

    protected override byte[] EncodeKey(GroupRecord record, ProtocolWriter writer) => record switch
    {
        GroupRecord.OffsetCommit commit => Encode(writer, OffsetKey(commit.GroupId, commit.Partition)),
        GroupRecord.OffsetTombstone tombstone => Encode(writer, OffsetKey(tombstone.GroupId, tombstone.Partition)),
        ConsumerGroupRecord ofConsumers => Encode(writer, ConsumerGroupRecordCodec.KeyOf(ofConsumers)),
        ShareGroupRecord ofShares => Encode(writer, ShareGroupRecordCodec.KeyOf(ofShares)),
        StreamsGroupRecord ofStreams => Encode(writer, StreamsGroupRecordCodec.KeyOf(ofStreams)),
        GroupRecord.Steering => SteeringRecordCodec.WithType(Encode(writer, new GroupMetadataKey { Group = record.GroupId })),
        _ => Encode(writer, new GroupMetadataKey { Group = record.GroupId }),
    };

    private static OffsetCommitKey OffsetKey(string groupId, TopicPartition partition) =>
        new() { Group = groupId, Topic = partition.Topic, Partition = partition.Partition };

    protected override byte[]? EncodeValue(GroupRecord record, ProtocolWriter writer) => record switch
    {
        GroupRecord.OffsetCommit { Offset: var offset } => Encode(
            writer, VersionOf(offset), new OffsetCommitValue
            {
                Offset = offset.Offset.Value,
                LeaderEpoch = offset.LeaderEpoch.Value,
                Metadata = offset.Metadata,
                CommitTimestamp = offset.CommitTimestampMs,
                ExpireTimestamp = offset.ExpireTimestampMs ?? -1,
                TopicId = offset.TopicId.Value,
            }),
        GroupRecord.Metadata { Snapshot: var snapshot } => Encode(writer, GroupValueVersion, new GroupMetadataValue
        {
            ProtocolType = snapshot.ProtocolType,
            Generation = snapshot.Generation,
            Protocol = snapshot.Protocol,
            Leader = snapshot.Leader,
            CurrentStateTimestamp = snapshot.StateTimestampMs,
            Members = [.. snapshot.Members.Select(member => new GroupMetadataValue.MemberMetadata
            {
                MemberId = member.MemberId,
                GroupInstanceId = member.GroupInstanceId,
                ClientId = member.ClientId,
                ClientHost = member.ClientHost,
                RebalanceTimeout = member.RebalanceTimeoutMs,
                SessionTimeout = member.SessionTimeoutMs,
                Subscription = member.Subscription,
                Assignment = member.Assignment,
            })],
        }),
        ConsumerGroupRecord ofConsumers when ConsumerGroupRecordCodec.ValueOf(ofConsumers) is { } value => Encode(writer, ModernGroupValueVersion, value),
        ShareGroupRecord ofShares when ShareGroupRecordCodec.ValueOf(ofShares) is { } value => Encode(writer, ModernGroupValueVersion, value),
        StreamsGroupRecord ofStreams when StreamsGroupRecordCodec.ValueOf(ofStreams) is { } value => Encode(writer, ModernGroupValueVersion, value),
        GroupRecord.Steering { Value: { } steering } => SteeringRecordCodec.EncodeValue(steering),
        _ => null,
    };

    private static CommittedOffset DecodeOffset(ReadOnlyMemory<byte> value)
    {
        var stored = Decode<OffsetCommitValue>(value);
        return new CommittedOffset(
            new Offset(stored.Offset), new LeaderEpoch(stored.LeaderEpoch), stored.Metadata, stored.CommitTimestamp,
            stored.ExpireTimestamp < 0 ? null : stored.ExpireTimestamp) { TopicId = new TopicId(stored.TopicId) };
    }

    private static short VersionOf(CommittedOffset offset) =>
        offset.ExpireTimestampMs is not null ? ExpiringOffsetValueVersion : offset.TopicId == TopicId.Zero ? OffsetValueVersion : IdentifiedOffsetValueVersion;

    private static GroupSnapshot DecodeGroup(ReadOnlyMemory<byte> value)
    {
        var stored = Decode<GroupMetadataValue>(value);
        return new GroupSnapshot(
            stored.ProtocolType, stored.Generation, stored.Protocol, stored.Leader, stored.CurrentStateTimestamp,
            [.. stored.Members.Select(member => new MemberSnapshot(
                member.MemberId, member.GroupInstanceId, member.ClientId, member.ClientHost,
                // Before version 1 there was no rebalance timeout of its own.
                member.RebalanceTimeout < 0 ? member.SessionTimeout : member.RebalanceTimeout,
                member.SessionTimeout, member.Subscription, member.Assignment))]);
    }
}
