using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.MetadataRecords;
using ActorBroker.Records;

namespace ActorBroker.Migration.Tests;

/// <summary>Records that only Apache Kafka writes.</summary>
public sealed class MetadataReplayTests
{
    private static readonly TopicId Orders = TopicId.NewRandom();

    [Fact]
    public void A_transaction_of_records_counts_when_it_ends()
    {
        var replay = Replay(new BeginTransactionRecord(), new TopicRecord { Name = "orders", TopicId = Orders.Value }, new EndTransactionRecord());

        Assert.NotNull(replay.Image.FindTopic("orders"));
        Assert.Equal(3, replay.End.Offset.Value);
    }

    [Fact]
    public void A_transaction_of_records_that_was_aborted_or_never_ended_does_not_count()
    {
        var replay = Replay(
            new BeginTransactionRecord(), new TopicRecord { Name = "aborted", TopicId = Orders.Value }, new AbortTransactionRecord(),
            new BeginTransactionRecord(), new TopicRecord { Name = "open", TopicId = Orders.Value });

        Assert.Empty(replay.Image.Topics);
    }

    [Fact]
    public void Eligible_replicas_are_cleared()
    {
        var partition = new PartitionRecord { PartitionId = 0, TopicId = Orders.Value, Replicas = [1], Isr = [], Leader = -1, LeaderEpoch = 3, PartitionEpoch = 4, EligibleLeaderReplicas = [1] };

        var replay = Replay(new TopicRecord { Name = "orders", TopicId = Orders.Value }, partition, new ClearElrRecord { TopicName = "other" });
        Assert.Equal(new NodeId(1), Assert.Single(replay.Image.FindTopic("orders")!.Partitions[0].Elr));

        replay = Replay(new TopicRecord { Name = "orders", TopicId = Orders.Value }, partition, new ClearElrRecord { TopicName = "orders" });
        Assert.Empty(replay.Image.FindTopic("orders")!.Partitions[0].Elr);
    }

    [Fact]
    public void A_record_of_a_newer_Kafka_is_not_passed_over()
    {
        var replay = new MetadataReplay();

        var error = Assert.Throws<InvalidDataException>(() => replay.ReadSegment(Batch([1, 99, 0])));

        Assert.Contains("of type 99, which this version does not support", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unregistered_controller_is_skipped() =>
        Assert.Equal(1, Replay(new UnregisterControllerRecord { ControllerId = 4 }).End.Offset.Value);

    [Fact]
    public void An_unsupported_level_that_was_lowered_again_is_accepted()
    {
        var replay = Replay(
            new FeatureLevelRecord { Name = "share.version", FeatureLevel = 9 },
            new FeatureLevelRecord { Name = "share.version", FeatureLevel = 2 });

        replay.ThrowIfLevelsAreUnsupported("data");

        Assert.Equal(2, replay.Image.LevelOf(Feature.ShareVersion));
    }

    private static MetadataReplay Replay(params ITypedRecord[] records)
    {
        var replay = new MetadataReplay();
        replay.ReadSegment(Batch([.. records.Select(Encode)]));
        return replay;
    }

    private static byte[] Encode(ITypedRecord record)
    {
        var version = record is PartitionRecord ? (short)2 : (short)0;
        using var writer = new ProtocolWriter();
        writer.WriteUVarint(1);
        writer.WriteUVarint((uint)record.RecordType);
        writer.WriteUVarint((uint)version);
        record.Write(writer, version);
        return writer.ToArray();
    }

    private static byte[] Batch(params byte[][] values)
    {
        using var builder = new RecordBatchBuilder(new BatchProperties { LeaderEpoch = 1 });
        foreach (var value in values)
        {
            builder.Append(1, default, value);
        }

        return builder.BuildArray();
    }
}
