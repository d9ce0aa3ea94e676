using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.InternalTopics.Tests;

public sealed class ShareStateRecordCodecTests
{
    private const string Topic = "11111111222233334444555555555555";
    private static readonly SharePartitionKey Key = new("g", new TopicIdPartition(new TopicId(new Guid("11111111-2222-3333-4444-555555555555")), 3));
    private static readonly StateBatch Batch = new(new Offset(4), new Offset(6), DeliveryState.Archived, 2);

    [Fact]
    public void A_snapshot_is_written_in_Kafkas_bytes_and_read_again()
    {
        var state = new ShareState { SnapshotEpoch = 1, StateEpoch = 2, LeaderEpoch = new LeaderEpoch(5), StartOffset = new Offset(3), DeliveryCompleteCount = 3, CreatedMs = 8, WrittenMs = 9, Batches = [Batch] };
        var record = new ShareStateRecord.Snapshot(Key, state);

        var (key, value) = Bytes(record);

        Assert.Equal("0000" + "000167" + Topic + "00000003", Convert.ToHexStringLower(key));
        Assert.Equal(
            "0000" + "00000001" + "00000002" + "00000005" + "0000000000000003" + "0000000000000008" + "0000000000000009"
            + "02" + "0000000000000004" + "0000000000000006" + "04" + "0002" + "00" + "01" + "00" + "04" + "00000003",
            Convert.ToHexStringLower(value!));
        Assert.Equal(record, ShareStateRecordCodec.Instance.Decode(key, (ReadOnlyMemory<byte>)value));
    }

    [Fact]
    public void An_update_is_written_in_Kafkas_bytes_and_read_again()
    {
        var record = new ShareStateRecord.Update(Key, new ShareStateUpdate(1, new LeaderEpoch(5), new Offset(3), -1, [Batch]));

        var (key, value) = Bytes(record);

        Assert.Equal("0001" + "000167" + Topic + "00000003", Convert.ToHexStringLower(key));
        Assert.Equal("0000" + "00000001" + "00000005" + "0000000000000003" + "02" + "0000000000000004" + "0000000000000006" + "04" + "0002" + "00" + "00", Convert.ToHexStringLower(value!));
        Assert.Equivalent(record, ShareStateRecordCodec.Instance.Decode(key, (ReadOnlyMemory<byte>)value), strict: true);
    }

    [Fact]
    public void A_state_that_was_deleted_is_a_tombstone()
    {
        var (key, value) = Bytes(new ShareStateRecord.Snapshot(Key, null));

        Assert.Null(value);
        Assert.Equal(new ShareStateRecord.Snapshot(Key, null), ShareStateRecordCodec.Instance.Decode(key, null));
    }

    private static (byte[] Key, byte[]? Value) Bytes(ShareStateRecord record)
    {
        var batch = ShareStateRecordCodec.Instance.EncodeBatch([record], 1);
        Assert.True(RecordBatchView.TryRead(batch, out var view, out _));
        var records = new RecordEnumerator(view.Payload, view);
        Assert.True(records.MoveNext());
        return (records.Current.Key.ToArray()!, records.Current.Value.ToArray());
    }
}
