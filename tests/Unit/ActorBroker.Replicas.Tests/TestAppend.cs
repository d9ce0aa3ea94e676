using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Replicas.Tests;

/// <summary>Appends and reads records of a partition as text.</summary>
internal sealed class TestAppend(bool overtakesRefused = false) : Append
{
    private readonly TaskCompletionSource<AppendOutcome> done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override bool MayOvertakeRefused => overtakesRefused;

    public override bool OvertakesRefused(bool isNext) => true;

    public static Task<AppendOutcome> Send(Partition partition, string value, RequiredAcks acks = RequiredAcks.All, string? key = null, bool afterRefused = false, LeaderEpoch? onlyIn = null)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(
            DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), key is null ? default : System.Text.Encoding.UTF8.GetBytes(key), System.Text.Encoding.UTF8.GetBytes(value));
        var append = new TestAppend(afterRefused) { Batches = builder.BuildArray(), Acks = acks, ExpectedEpoch = onlyIn ?? LeaderEpoch.Unknown };
        partition.Append(append);
        return append.done.Task;
    }

    /// <summary>A record of a transaction.</summary>
    public static byte[] Transactional(ProducerId producer, ProducerEpoch epoch, int sequence, string value)
    {
        using var builder = new RecordBatchBuilder(new BatchProperties { ProducerId = producer.Value, ProducerEpoch = epoch.Value, BaseSequence = sequence, IsTransactional = true });
        builder.Append(1000, default, System.Text.Encoding.UTF8.GetBytes(value));
        return builder.BuildArray();
    }

    /// <summary>Does what is done when a coordinator says that a transaction is known.</summary>
    public static async Task Admit(Partition partition, ProducerId producer, ProducerEpoch epoch, int sequence)
    {
        var announced = await partition.AnnounceTransactionAsync(producer, epoch, sequence, raisesEpochs: true);
        Assert.Equal(ReplicaError.None, announced.Error);
        partition.AdmitTransaction(producer, epoch, announced.Number);
    }

    public static Task<AppendOutcome> Send(Partition partition, byte[] batch, bool fromClient = true)
    {
        var append = new TestAppend { Batches = batch, Acks = RequiredAcks.All, FromClient = fromClient };
        partition.Append(append);
        return append.done.Task;
    }

    /// <summary>All in one batch.</summary>
    public static Task<AppendOutcome> SendTogether(Partition partition, params string[] values)
    {
        using var builder = new RecordBatchBuilder();
        foreach (var value in values)
        {
            builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default, System.Text.Encoding.UTF8.GetBytes(value));
        }

        var append = new TestAppend { Batches = builder.BuildArray(), Acks = RequiredAcks.All };
        partition.Append(append);
        return append.done.Task;
    }

    public static List<string> ReadAll(Partition partition)
    {
        var values = new List<string>();
        // A read ends with its segment.
        for (var next = partition.LogStartOffset; next < partition.HighWatermark;)
        {
            var read = partition.Read(next, int.MaxValue, ReadIsolation.HighWatermark, true, LeaderEpoch.Unknown);
            Assert.Equal(ReplicaError.None, read.Error);
            var end = AddValues(read.Records.ToArray(), values);
            read.Records.Release();
            if (end == Offset.Zero)
            {
                break; // nothing can be read there now, as while a replica truncates
            }

            next = end;
        }

        return values;
    }

    private static Offset AddValues(byte[] bytes, List<string> values)
    {
        var next = Offset.Zero;
        foreach (var entry in new BatchEntries(bytes))
        {
            Assert.True(entry.TryGetBatch(out var batch, out _));
            Assert.True(batch.IsCrcValid);
            Assert.Equal(RecordsProblem.None, BatchRecords.TryOpen(batch, 1 << 20, out var records));
            using (records)
            {
                while (records.MoveNext())
                {
                    values.Add(System.Text.Encoding.UTF8.GetString(records.Current.Value.Bytes));
                }
            }

            next = new Offset(batch.NextOffset);
        }

        return next;
    }

    public override void Complete(in AppendOutcome outcome) => done.SetResult(outcome);
}
