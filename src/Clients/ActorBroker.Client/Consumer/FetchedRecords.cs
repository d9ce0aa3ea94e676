using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;

namespace ActorBroker.Client;

/// <summary>The bytes of one partition from one fetch, opened batch by batch as they are consumed.</summary>
internal sealed class FetchedRecords
{
    private readonly ReadOnlyMemory<byte> bytes;
    private readonly long fetchOffset;
    private readonly ReadingOptions options;
    private readonly Queue<ConsumeResult> opened = [];
    private readonly HashSet<long> abortedNow = [];
    private readonly List<FetchResponse.AbortedTransaction> abortedLater;
    private int position;

    /// <param name="fetchOffset">Records below it, which a batch may start with, are left out.</param>
    /// <param name="aborted">Aborted transactions in these bytes, which are left out; null for consumers that read everything.</param>
    public FetchedRecords(
        TopicPartition partition, ReadOnlyMemory<byte> bytes, long fetchOffset, List<FetchResponse.AbortedTransaction>? aborted, ReadingOptions options)
    {
        Partition = partition;
        this.bytes = bytes;
        this.fetchOffset = fetchOffset;
        this.options = options;
        abortedLater = aborted is null ? [] : [.. aborted.OrderBy(transaction => transaction.FirstOffset)];
        NextFetchOffset = Position = fetchOffset;
        foreach (var entry in new BatchEntries(bytes.Span))
        {
            (NextFetchOffset, LastLeaderEpoch) = (entry.LastOffset + 1, LeaderEpochOf(entry));
        }
    }

    public TopicPartition Partition { get; }

    public int SizeInBytes => bytes.Length;

    /// <summary>Where the next fetch of the partition starts, known without opening compressed batches.</summary>
    public long NextFetchOffset { get; }

    /// <summary>The offset up to which everything was handed out or skipped.</summary>
    public long Position { get; private set; }

    /// <summary>Gets the leader epoch of the batch before <see cref="NextFetchOffset"/>, or -1.</summary>
    public int LastLeaderEpoch { get; } = -1;

    /// <summary>Gets the leader epoch of the batch that was opened last, or -1.</summary>
    public int PositionLeaderEpoch { get; private set; } = -1;

    /// <summary>How many records were handed out.</summary>
    public int Taken { get; private set; }

    /// <summary>Gets whether the batch that was opened last has more records.</summary>
    public bool HasOpenedRecords => opened.Count > 0;

    /// <summary>The next record, or false at the end.</summary>
    /// <exception cref="KafkaException">The bytes are corrupt: <see cref="ErrorCode.CorruptMessage"/>.</exception>
    public bool TryNext(out ConsumeResult record)
    {
        while (!opened.TryDequeue(out record!))
        {
            if (!OpenNextBatch())
            {
                return false;
            }
        }

        Position = record.Offset + 1;
        Taken++;
        return true;
    }

    private static int LeaderEpochOf(BatchEntry entry) =>
        entry.Magic == RecordBatch.CurrentMagic && entry.TryGetBatch(out var batch, out _) ? batch.LeaderEpoch : -1;

    private bool OpenNextBatch()
    {
        // Fetches end where the size limit fell; a cut entry at the end is no error.
        if (!BatchEntry.TryRead(bytes.Span[position..], out var entry, out _))
        {
            Position = Math.Max(Position, NextFetchOffset);
            return false;
        }

        var start = position;
        position += entry.SizeInBytes;
        var type = TimestampType.CreateTime;
        var epoch = -1;
        if (entry.Magic == RecordBatch.CurrentMagic)
        {
            if (!entry.TryGetBatch(out var batch, out var problem) || (options.CheckCrcs && !batch.IsCrcValid))
            {
                throw new KafkaException(ErrorCode.CorruptMessage, $"the batch at offset {entry.OffsetField} of {Partition} is corrupt");
            }

            PositionLeaderEpoch = batch.LeaderEpoch;

            // Markers count too: one may end a transaction of which this fetch has nothing else.
            var isAborted = IsAborted(batch);
            if (TransactionMarker.TryRead(batch, out var marker) && !marker.Marker.IsCommit)
            {
                abortedNow.Remove(marker.ProducerId);
            }

            if (batch.IsControl || isAborted)
            {
                Position = Math.Max(Position, batch.NextOffset);
                return true;
            }

            (type, epoch) = (batch.TimestampType, batch.LeaderEpoch);
        }

        Open(entry, start, type, epoch);
        Position = Math.Max(Position, opened.Count > 0 ? Position : entry.LastOffset + 1);
        return true;
    }

    private void Open(BatchEntry entry, int start, TimestampType type, int epoch)
    {
        var problem = BatchRecords.TryOpen(entry, options.MaxDecompressedBatchBytes, out var records);
        if (problem != RecordsProblem.None)
        {
            throw new KafkaException(ErrorCode.CorruptMessage,
                $"the batch at offset {entry.OffsetField} of {Partition} cannot be decoded: {problem}");
        }

        using (records)
        {
            while (records.MoveNext())
            {
                var record = records.Current;
                if (record.Offset >= fetchOffset)
                {
                    opened.Enqueue(new ConsumeResult(
                        Partition, record.Offset, record.Timestamp, Keep(record.Key, entry, start), Keep(record.Value, entry, start), Headers(record), epoch) { TimestampType = type });
                }
            }

            if (records.Problem != RecordsProblem.None)
            {
                throw new KafkaException(ErrorCode.CorruptMessage,
                    $"the batch at offset {entry.OffsetField} of {Partition} is corrupt: {records.Problem}");
            }
        }
    }

    /// <summary>Bytes that lie in the response are sliced; decompressed ones go back to a pool, so they are copied.</summary>
    private ReadOnlyMemory<byte>? Keep(OptionalBytes field, BatchEntry entry, int start)
    {
        if (!field.HasValue)
        {
            return null;
        }

        if (field.Bytes.IsEmpty)
        {
            return ReadOnlyMemory<byte>.Empty;
        }

        return entry.Bytes.Overlaps(field.Bytes, out _)
            ? bytes.Slice(start + (int)Unsafe.ByteOffset(ref MemoryMarshal.GetReference(entry.Bytes), ref MemoryMarshal.GetReference(field.Bytes)), field.Bytes.Length)
            : field.Bytes.ToArray();
    }

    private static IReadOnlyList<RecordHeader> Headers(Record record)
    {
        if (record.HeaderCount == 0)
        {
            return [];
        }

        var headers = new List<RecordHeader>(record.HeaderCount);
        foreach (var header in record.Headers)
        {
            headers.Add(new RecordHeader(Encoding.UTF8.GetString(header.Key), header.Value.HasValue ? new ReadOnlyMemory<byte>(header.Value.ToArray()) : default(ReadOnlyMemory<byte>?)));
        }

        return headers;
    }

    private bool IsAborted(RecordBatchView batch)
    {
        if (!batch.IsTransactional)
        {
            return false;
        }

        while (abortedLater.Count > 0 && abortedLater[0].FirstOffset <= batch.LastOffset)
        {
            abortedNow.Add(abortedLater[0].ProducerId);
            abortedLater.RemoveAt(0);
        }

        return abortedNow.Contains(batch.ProducerId);
    }
}
