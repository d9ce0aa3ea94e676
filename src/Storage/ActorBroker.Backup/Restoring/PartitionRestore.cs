using System.Runtime.InteropServices;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Backup.Restoring;

/// <summary>Writes the committed records of one partition at consecutive offsets from 0, and translates group offsets.</summary>
/// <param name="existing">The number of records that were in the target before this run.</param>
internal sealed class PartitionRestore(
    BatchClient client, ITransferProgress progress, TopicPartition partition, SavedLog log, long existing)
{
    private readonly Dictionary<long, long> translated = [];

    /// <summary>Returns the new offset of the first record at or after a saved group offset. Valid after writing.</summary>
    public long Translate(SavedGroupOffset group) => translated.GetValueOrDefault(group.Offset, log.Tally.Records);

    /// <summary>Checks that the existing records are the first records of the backup.</summary>
    public async ValueTask CompareAsync(Guid topicId, CancellationToken cancellation)
    {
        var (count, expected, actual) = (0L, 0u, 0u);
        await foreach (var batch in log.ReadCommittedAsync(cancellation).TakeWhile(_ => count < existing))
        {
            log.Visit(batch, record => expected = count++ < existing ? Digest(expected, record) : expected);
        }

        for (var position = 0L; position < existing;)
        {
            var (fetched, _) = await client.FetchAsync(partition, topicId, position, cancellation);
            foreach (var entry in new BatchEntries(fetched.Span))
            {
                if (!SavedLog.TryVisit(entry, position, record => actual = record.Offset < existing ? Digest(actual, record) : actual))
                {
                    throw ForeignRecords();
                }

                progress.Advance(entry.LastOffset + 1 - position);
                position = entry.LastOffset + 1;
            }
        }

        if (count < existing || actual != expected)
        {
            throw ForeignRecords();
        }
    }

    /// <summary>
    /// Appends the missing records. All runs share a producer id and use the offset as the sequence number, so the broker
    /// does not append a record again after a retry or for a concurrent restore.
    /// </summary>
    public async ValueTask WriteAsync(long producerId, int batchBytes, CancellationToken cancellation)
    {
        var groups = new Queue<long>(log.Saved.Groups.Select(static group => group.Offset).Order());
        var ready = new Queue<(long Offset, int Count, byte[] Bytes)>();
        var (next, codec) = (0L, CompressionCodec.None);
        using var builder = new RecordBatchBuilder();
        Action<Record> append = Append;
        await foreach (var batch in log.ReadCommittedAsync(cancellation))
        {
            codec = batch.Codec;
            log.Visit(batch, append);
            await SendAsync(ready, cancellation);
        }

        Seal();
        await SendAsync(ready, cancellation);

        void Append(Record record)
        {
            while (groups.TryPeek(out var offset) && offset <= record.Offset)
            {
                translated[groups.Dequeue()] = next;
            }

            if (builder.UncompressedSize + record.SizeInBytes > batchBytes)
            {
                Seal();
            }

            if (next >= existing)
            {
                if (builder.Count == 0)
                {
                    builder.Reset(
                        new() { Codec = codec, ProducerId = producerId, ProducerEpoch = 0, BaseSequence = (int)(next & int.MaxValue) });
                }

                builder.AppendAtNextOffset(record);
            }

            next++;
        }

        void Seal()
        {
            if (builder.Count > 0)
            {
                ready.Enqueue((next - builder.Count, builder.Count, builder.BuildArray()));
                builder.Reset(BatchProperties.Default);
            }
        }
    }

    private static uint Digest(uint crc, Record record)
    {
        ReadOnlySpan<long> fields = [record.Timestamp, record.Key.EncodedLength, record.Value.EncodedLength];
        crc = Crc32C.Append(Crc32C.Append(crc, MemoryMarshal.AsBytes(fields)), record.EncodedHeaders);
        return Crc32C.Append(Crc32C.Append(crc, record.Key.Bytes), record.Value.Bytes);
    }

    private async ValueTask SendAsync(Queue<(long Offset, int Count, byte[] Bytes)> ready, CancellationToken cancellation)
    {
        while (ready.TryDequeue(out var batch))
        {
            try
            {
                if (await client.ProduceAsync(partition, batch.Bytes, cancellation) != batch.Offset)
                {
                    throw ForeignRecords();
                }
            }
            catch (KafkaException error) when (error.Error is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.DuplicateSequenceNumber)
            {
                throw new BackupException($"Another restore is writing to {partition}. If it does not finish, run this command again.");
            }

            progress.Advance(batch.Count);
        }
    }

    private BackupException ForeignRecords() =>
        new($"{partition} has records that do not match this backup. Stop its producers, delete the topic and restore again.");
}
