using ActorBroker.Coordination.Groups;
using ActorBroker.InternalTopics;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Coordinators.Tests;

public sealed class CoordinatorLoaderTests
{
    private readonly MemoryCoordinatorLog log = new();

    [Fact]
    public void Groups_are_rebuilt_from_all_batches_and_unused_ones_are_forgotten()
    {
        Write(Commit("a", 0, 1), Commit("a", 1, 2), Commit("b", 0, 3));
        Write(Commit("a", 0, 4), new GroupRecord.OffsetTombstone("b", new TopicPartition("t", 0)));
        Write(new GroupRecord.Metadata("c", new GroupSnapshot("consumer", 3, null, null, 1, [])));

        var loaded = Load();

        Assert.Equal(["a", "c"], loaded.Cores.Select(core => core.Id).Order());
        Assert.Equal([4, 2], Offsets(loaded, "a"));
        Assert.Equal(3, Group(loaded, "c").Stored.Snapshot!.Generation);
        Assert.Equal(6, loaded.Records);
    }

    [Fact]
    public void Offsets_of_a_transaction_count_once_it_is_committed()
    {
        WriteTransactional(7, Commit("a", 0, 1));
        WriteTransactional(8, Commit("a", 1, 2));
        log.Add(new TransactionMarker(true, 0).ToBatch(7, 0, 1));
        log.Add(new TransactionMarker(false, 0).ToBatch(8, 0, 1));

        Assert.Equal([1], Offsets(Load(), "a"));
    }

    [Theory]
    [InlineData("00017f", "00")] // an offset's key that ends too early
    [InlineData("6b", "76")] // no room for a version
    [InlineData("", "76")]
    [InlineData(null, "76")]
    [InlineData("00020001" + "67", "0063")] // a group whose value ends after its version
    [InlineData("00020001" + "67", "")]
    public void A_record_that_is_none_of_a_group_is_passed_over_and_told_of(string? key, string value)
    {
        Write(Commit("a", 0, 1));
        using var builder = new RecordBatchBuilder();
        builder.Append(1, key is null ? default(OptionalBytes) : Convert.FromHexString(key), Convert.FromHexString(value));
        log.Add(builder.BuildArray());
        Write(Commit("a", 1, 2));

        var loaded = Load();

        Assert.Equal([1, 2], Offsets(loaded, "a"));
        Assert.Equal(1, loaded.PassedOver);
        Assert.StartsWith("offset 1: ", loaded.FirstPassedOver, StringComparison.Ordinal);
    }

    [Fact]
    public void A_batch_that_cannot_be_opened_is_passed_over_whole()
    {
        var broken = GroupRecordCodec.Instance.EncodeBatch([Commit("a", 0, 1), Commit("a", 0, 2)], 1);
        broken[RecordBatch.AttributesAt + 1] |= (byte)CompressionCodec.Gzip;
        log.Add(broken);
        Write(Commit("a", 1, 3));

        var loaded = Load();

        Assert.Equal([3], Offsets(loaded, "a"));
        Assert.Equal(1, loaded.PassedOver);
    }

    private LoadedCores<GroupRecord, GroupReply> Load() => new CoordinatorLoader<GroupRecord, GroupReply>(log, new CoordinatorSetup<GroupRecord, GroupReply>(
        TopicName.ConsumerOffsets, new GroupKind(GroupSettings.Default), GroupRecordCodec.Instance)).Load();

    private void Write(params GroupRecord[] records) => log.Add(GroupRecordCodec.Instance.EncodeBatch(records, 1));

    private void WriteTransactional(long producerId, GroupRecord record)
    {
        Assert.True(RecordBatchView.TryRead(GroupRecordCodec.Instance.EncodeBatch([record], 1), out var plain, out _));
        var records = new RecordEnumerator(plain.Payload, plain);
        Assert.True(records.MoveNext());
        using var builder = new RecordBatchBuilder(new BatchProperties { ProducerId = producerId, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true });
        builder.Append(1, records.Current.Key, records.Current.Value);
        log.Add(builder.BuildArray());
    }

    private static GroupRecord Commit(string group, int partition, long offset) => new GroupRecord.OffsetCommit(
        group, new TopicPartition("t", partition), new CommittedOffset(new Offset(offset), LeaderEpoch.Unknown, "", 1));

    private static GroupCore Group(LoadedCores<GroupRecord, GroupReply> loaded, string groupId) => (GroupCore)loaded.Cores.Single(core => core.Id == groupId);

    private static IEnumerable<long> Offsets(LoadedCores<GroupRecord, GroupReply> loaded, string groupId) =>
        Group(loaded, groupId).Stored.Offsets.OrderBy(entry => entry.Key.Partition).Select(entry => entry.Value.Offset.Value);
}
