using ActorBroker.Coordination.Transactions;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.InternalTopics.Tests;

public sealed class TransactionRecordCodecTests
{
    private static readonly TransactionSnapshot Ongoing = new()
    {
        ProducerId = new ProducerId(5),
        Epoch = new ProducerEpoch(7),
        PreviousProducerId = new ProducerId(4),
        TimeoutMs = 60_000,
        State = TransactionState.Ongoing,
        Partitions = [new TopicPartition("t", 3), new TopicPartition("t", 1)],
        StartMs = 8,
        LastUpdateMs = 9,
        ClientVersion = TransactionVersion.EpochBump,
    };

    [Fact]
    public void A_transaction_is_written_in_Kafkas_bytes()
    {
        var (key, value) = Bytes(Ongoing, TransactionVersion.Classic);

        Assert.Equal("000000026964", Convert.ToHexStringLower(key));
        Assert.Equal(
            "0000" + "0000000000000005" + "0007" + "0000ea60" + "01" + "00000001" + "000174" + "00000002" + "00000001" + "00000003" + "0000000000000009" + "0000000000000008",
            Convert.ToHexStringLower(value!));
    }

    [Theory]
    [InlineData(TransactionState.Empty)]
    [InlineData(TransactionState.Ongoing)]
    [InlineData(TransactionState.PrepareCommit)]
    [InlineData(TransactionState.PrepareAbort)]
    [InlineData(TransactionState.CompleteCommit)]
    [InlineData(TransactionState.CompleteAbort)]
    public void Everything_is_read_again(TransactionState state)
    {
        var snapshot = Ongoing with { State = state, NextProducerId = new ProducerId(6), Partitions = state == TransactionState.Empty ? [] : Ongoing.Partitions };

        Assert.Equivalent(snapshot, Read(snapshot, TransactionVersion.EpochBump), strict: true);
    }

    [Fact]
    public void Former_brokers_are_written_nothing_that_they_cannot_read() =>
        Assert.Equivalent(Ongoing with { PreviousProducerId = ProducerId.None, ClientVersion = TransactionVersion.Classic }, Read(Ongoing, TransactionVersion.Classic), strict: true);

    [Fact]
    public void A_forgotten_id_is_a_tombstone()
    {
        var (key, value) = Bytes(null, TransactionVersion.EpochBump);

        Assert.Null(value);
        Assert.Equal(new TransactionRecord("id", null), Codec(TransactionVersion.EpochBump).Decode(key, null));
    }

    [Fact]
    public void A_state_that_does_not_exist_is_refused()
    {
        var (key, value) = Bytes(Ongoing, TransactionVersion.Classic);
        value![16] = 99;

        Assert.Throws<ProtocolException>(() => Codec(TransactionVersion.Classic).Decode(key, (ReadOnlyMemory<byte>)value));
    }

    private static TransactionRecordCodec Codec(TransactionVersion version) => new(() => version);

    private static TransactionSnapshot Read(TransactionSnapshot snapshot, TransactionVersion version)
    {
        var (key, value) = Bytes(snapshot, version);
        return Codec(version).Decode(key, (ReadOnlyMemory<byte>)value!)!.Snapshot!;
    }

    private static (byte[] Key, byte[]? Value) Bytes(TransactionSnapshot? snapshot, TransactionVersion version)
    {
        var batch = Codec(version).EncodeBatch([new TransactionRecord("id", snapshot)], 1);
        Assert.True(RecordBatchView.TryRead(batch, out var view, out _));
        var records = new RecordEnumerator(view.Payload, view);
        Assert.True(records.MoveNext());
        return (records.Current.Key.ToArray()!, records.Current.Value.ToArray());
    }
}
