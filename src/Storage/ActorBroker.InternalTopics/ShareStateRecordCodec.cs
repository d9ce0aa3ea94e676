using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.ShareRecords;

namespace ActorBroker.InternalTopics;

/// <summary>The records of <c>__share_group_state</c>: snapshots have keys of type 0, updates of type 1. Deleted is a snapshot without a value.</summary>
public sealed class ShareStateRecordCodec : CoordinatorCodec<ShareStateRecord>
{
    private const short SnapshotType = 0;
    private const short UpdateType = 1;
    private const short ValueVersion = 0;

    public static ShareStateRecordCodec Instance { get; } = new();

    public override string IdOf(ShareStateRecord record) => record.Key.ToString();

    public override bool IsBeginning(ShareStateRecord record) => record is ShareStateRecord.Snapshot;

    public override ShareStateRecord? Decode(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value)
    {
        var reader = new ProtocolReader(key);
        switch (reader.ReadInt16())
        {
            case SnapshotType:
                var snapshot = new ShareSnapshotKey();
                snapshot.Read(ref reader, KeyVersion);
                return new ShareStateRecord.Snapshot(KeyOf(snapshot.GroupId, snapshot.TopicId, snapshot.Partition), value is { } state ? ToState(Decode<ShareSnapshotValue>(state)) : null);
            case UpdateType when value is { } change:
                var update = new ShareUpdateKey();
                update.Read(ref reader, KeyVersion);
                return new ShareStateRecord.Update(KeyOf(update.GroupId, update.TopicId, update.Partition), ToUpdate(Decode<ShareUpdateValue>(change)));
            default:
                return null;
        }
    }

    protected override byte[] EncodeKey(ShareStateRecord record, ProtocolWriter writer)
    {
        var (group, (topic, partition)) = record.Key;
        return record is ShareStateRecord.Snapshot
            ? Encode(writer, new ShareSnapshotKey { GroupId = group, TopicId = topic.Value, Partition = partition })
            : Encode(writer, new ShareUpdateKey { GroupId = group, TopicId = topic.Value, Partition = partition });
    }

    protected override byte[]? EncodeValue(ShareStateRecord record, ProtocolWriter writer) => record switch
    {
        ShareStateRecord.Snapshot { State: { } state } => Encode(writer, ValueVersion, new ShareSnapshotValue
        {
            SnapshotEpoch = state.SnapshotEpoch,
            StateEpoch = state.StateEpoch,
            LeaderEpoch = state.LeaderEpoch.Value,
            StartOffset = state.StartOffset.Value,
            DeliveryCompleteCount = state.DeliveryCompleteCount,
            CreateTimestamp = state.CreatedMs,
            WriteTimestamp = state.WrittenMs,
            QueueCheckpoint = state.Checkpoint,
            StateBatches = [.. state.Batches.Select(static batch => new ShareSnapshotValue.StateBatch
            {
                FirstOffset = batch.First.Value,
                LastOffset = batch.Last.Value,
                DeliveryState = (sbyte)batch.State,
                DeliveryCount = batch.DeliveryCount,
            })],
        }),
        ShareStateRecord.Update { Change: var change } => Encode(writer, ValueVersion, new ShareUpdateValue
        {
            SnapshotEpoch = change.SnapshotEpoch,
            LeaderEpoch = change.LeaderEpoch.Value,
            StartOffset = change.StartOffset.Value,
            DeliveryCompleteCount = change.DeliveryCompleteCount,
            QueueCheckpoint = change.Checkpoint,
            StateBatches = [.. change.Batches.Select(static batch => new ShareUpdateValue.StateBatch
            {
                FirstOffset = batch.First.Value,
                LastOffset = batch.Last.Value,
                DeliveryState = (sbyte)batch.State,
                DeliveryCount = batch.DeliveryCount,
            })],
        }),
        _ => null,
    };

    private static SharePartitionKey KeyOf(string groupId, Guid topicId, int partition) => new(groupId, new TopicIdPartition(new TopicId(topicId), partition));

    private static ShareState ToState(ShareSnapshotValue value) => new()
    {
        SnapshotEpoch = value.SnapshotEpoch,
        StateEpoch = value.StateEpoch,
        LeaderEpoch = new LeaderEpoch(value.LeaderEpoch),
        StartOffset = new Offset(value.StartOffset),
        DeliveryCompleteCount = value.DeliveryCompleteCount,
        CreatedMs = value.CreateTimestamp,
        WrittenMs = value.WriteTimestamp,
        Checkpoint = value.QueueCheckpoint.ToArray(),
        Batches = [.. value.StateBatches.Select(static batch => ToBatch(batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount))],
    };

    private static ShareStateUpdate ToUpdate(ShareUpdateValue value) => new(
        value.SnapshotEpoch, new LeaderEpoch(value.LeaderEpoch), new Offset(value.StartOffset), value.DeliveryCompleteCount,
        [.. value.StateBatches.Select(static batch => ToBatch(batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount))])
    {
        Checkpoint = value.QueueCheckpoint.IsEmpty ? null : value.QueueCheckpoint.ToArray(),
    };

    private static StateBatch ToBatch(long first, long last, sbyte state, short deliveryCount) => Enum.IsDefined((DeliveryState)state) && first <= last
        ? new StateBatch(new Offset(first), new Offset(last), (DeliveryState)state, deliveryCount)
        : throw new ProtocolException($"offsets {first} to {last} in state {state} are not a valid stored range of a share partition");
}
