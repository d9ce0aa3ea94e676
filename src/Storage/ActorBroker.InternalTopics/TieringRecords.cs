using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.MetadataRecords;

namespace ActorBroker.InternalTopics;

/// <summary>The metadata records of tiered storage. See <c>docs/formats/tiering-metadata.md</c>.</summary>
internal static class TieringRecords
{
    public static MetadataRecordKind[] Kinds =>
    [
        MetadataRecordKind.Of<RemoteTopicAdded, RemoteTopicRecord>(
            static topic => (new() { TopicId = topic.Id.Value, Name = topic.Name }, 0),
            static record => new(new TopicId(record.TopicId), record.Name)),
        MetadataRecordKind.Of<RemoteTopicRemoved, RemoveRemoteTopicRecord>(
            static topic => (new() { TopicId = topic.Id.Value }, 0), static record => new(new TopicId(record.TopicId))),
        MetadataRecordKind.Of<RemoteTopicDiscarded, DiscardRemoteTopicRecord>(
            static topic => (new() { TopicId = topic.Id.Value }, 0), static record => new(new TopicId(record.TopicId))),
        MetadataRecordKind.Of<RemoteLogSet, RemoteLogRecord>(
            Of,
            static record => new(new(new TopicId(record.TopicId), record.PartitionId), record.Revision, new Offset(record.StartOffset))),
        MetadataRecordKind.Of<RemoteSegmentSet, RemoteSegmentRecord>(static change => Of(change.Partition, change.Segment), Read),
        MetadataRecordKind.Of<RemoteSegmentRemoved, RemoveRemoteSegmentRecord>(
            Of, static record => new(new(new TopicId(record.TopicId), record.PartitionId), record.SegmentId)),
    ];

    private static (RemoteLogRecord, short) Of(RemoteLogSet change) => (new()
    {
        TopicId = change.Partition.TopicId.Value,
        PartitionId = change.Partition.Partition,
        Revision = change.Revision,
        StartOffset = change.StartOffset.Value,
    }, 0);

    private static (RemoveRemoteSegmentRecord, short) Of(RemoteSegmentRemoved change) =>
        (new() { TopicId = change.Partition.TopicId.Value, PartitionId = change.Partition.Partition, SegmentId = change.SegmentId }, 0);

    private static (RemoteSegmentRecord, short) Of(TopicIdPartition partition, RemoteSegment segment) => (new()
    {
        TopicId = partition.TopicId.Value,
        PartitionId = partition.Partition,
        SegmentId = segment.Id,
        State = (sbyte)segment.State,
        BaseOffset = segment.BaseOffset.Value,
        EndOffset = segment.EndOffset.Value,
        SizeBytes = segment.SizeBytes,
        OverlapBytes = segment.OverlapBytes,
        MaxTimestamp = segment.MaxTimestampMs,
        LeaderEpoch = segment.LeaderEpoch.Value,
        Truncated = segment.IsTruncated,
        Epochs = [.. segment.Epochs.Select(static entry =>
            new RemoteSegmentRecord.SegmentEpoch { Epoch = entry.Epoch.Value, StartOffset = entry.StartOffset.Value })],
    }, 0);

    private static RemoteSegmentSet Read(RemoteSegmentRecord record) => new(
        new TopicIdPartition(new TopicId(record.TopicId), record.PartitionId),
        new RemoteSegment(
            record.SegmentId,
            new Offset(record.BaseOffset),
            new Offset(record.EndOffset),
            record.SizeBytes,
            record.MaxTimestamp,
            new LeaderEpoch(record.LeaderEpoch),
            [.. record.Epochs.Select(static entry => new RemoteEpoch(new LeaderEpoch(entry.Epoch), new Offset(entry.StartOffset)))])
        {
            State = Enum.IsDefined((RemoteSegmentState)record.State)
                ? (RemoteSegmentState)record.State
                : throw new ProtocolException($"remote segment state {record.State}, which this broker does not know"),
            OverlapBytes = record.OverlapBytes,
            IsTruncated = record.Truncated,
        });
}
