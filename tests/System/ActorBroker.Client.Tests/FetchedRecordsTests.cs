using System.Text;
using ActorBroker.Model;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;

namespace ActorBroker.Client.Tests;

/// <summary>What a consumer of committed records makes of a fetch.</summary>
public sealed class FetchedRecordsTests
{
    private const long Aborting = 7;
    private const long Other = 8;
    private static readonly ConsumerOptions ReadCommitted = new() { BootstrapServers = "nowhere:1", ReadCommitted = true };

    [Fact]
    public void Records_of_an_aborted_transaction_are_left_out_up_to_its_end()
    {
        var records = Fetch(0, [(Aborting, 1)], Batch(0, Aborting, "kept 0"), Batch(1, Aborting, "aborted"), Batch(2, Other, "kept 2"), Marker(3, Aborting, isCommit: false), Batch(4, Aborting, "kept 4"));

        Assert.Equal(["kept 0", "kept 2", "kept 4"], Values(records));
        Assert.Equal(5, records.Position);
    }

    [Fact]
    public void A_fetch_that_begins_with_the_end_of_an_aborted_transaction_keeps_the_producers_next_one()
    {
        var records = Fetch(10, [(Aborting, 2)], Marker(10, Aborting, isCommit: false), Batch(11, Aborting, "kept"), Marker(12, Aborting, isCommit: true));

        Assert.Equal(["kept"], Values(records));
    }

    private static FetchedRecords Fetch(long offset, (long ProducerId, long FirstOffset)[] aborted, params byte[][] batches) => new(
        new TopicPartition("t", 0),
        batches.SelectMany(batch => batch).ToArray(),
        offset,
        [.. aborted.Select(one => new FetchResponse.AbortedTransaction { ProducerId = one.ProducerId, FirstOffset = one.FirstOffset })],
        ReadCommitted);

    private static List<string?> Values(FetchedRecords records)
    {
        var values = new List<string?>();
        while (records.TryNext(out var record))
        {
            values.Add(record.ValueText);
        }

        return values;
    }

    private static byte[] Batch(long offset, long producerId, string value)
    {
        using var builder = new RecordBatchBuilder(new BatchProperties { BaseOffset = offset, ProducerId = producerId, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true });
        builder.Append(1000, default, Encoding.UTF8.GetBytes(value));
        return builder.BuildArray();
    }

    private static byte[] Marker(long offset, long producerId, bool isCommit) => new TransactionMarker(isCommit, 0).ToBatch(producerId, 0, 1000, offset);
}
