using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>Who an idempotent producer is at the moment.</summary>
/// <param name="Generation">Counts the identities of this producer object, from 1; 0 means none.</param>
internal sealed record ProducerIdentity(long ProducerId, short Epoch, int Generation)
{
    public static ProducerIdentity None { get; } = new(RecordBatch.NoProducerId, RecordBatch.NoProducerEpoch, 0);
}

/// <summary>
/// The records for one partition that travel together. Counts its references because the socket may still read its bytes after the
/// producer has given it up.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The last reference disposes the builder.")]
internal sealed class ProducerBatch : RecordsPayload
{
    private const int MaxPooledRecordBytes = 4 << 20;

    private readonly RecordBatchBuilder builder;
    private static readonly TaskCompletionSource Finished = CreateFinished();

    /// <summary>The deliveries after the first, up to the last that a caller waits for; null if there is none.</summary>
    private List<Delivery>? others;
    private Delivery first;

    /// <summary>Null while nobody waits.</summary>
    private TaskCompletionSource? done;
    private Memory<byte> built;

    public ProducerBatch(TopicPartition partition, BatchProperties properties, int capacity, long createdAt)
    {
        Partition = partition;
        CreatedAt = createdAt;
        builder = new RecordBatchBuilder(properties, capacity);
    }

    public TopicPartition Partition { get; }

    /// <summary>Milliseconds of <see cref="Environment.TickCount64"/>.</summary>
    public long CreatedAt { get; }

    public int Count => builder.Count;

    /// <summary>What its records took from the buffer.</summary>
    public long ReservedBytes { get; private set; }

    /// <summary>Full, or asked for by a flush: goes out without lingering.</summary>
    public bool IsSealed { get; set; }

    /// <summary>Somebody waits for a record of it, and it should not wait for more.</summary>
    public bool IsAwaited { get; set; }

    public int Attempts { get; set; }

    /// <summary>Gets or sets the number of attempts that failed with a transient error of the cluster or the network.</summary>
    public int Failures { get; set; }

    public long RetryAt { get; set; }

    public int BaseSequence { get; private set; } = RecordBatch.NoSequence;

    /// <summary>Gets the identity that the sequence belongs to, or null while the batch has no sequence.</summary>
    public ProducerIdentity? Identity { get; private set; }

    /// <summary>Gets the number of records that were appended to the partition before this batch.</summary>
    public long Ordinal { get; init; }

    /// <summary>Gets or sets whether its transaction was aborted, so that it must not be retried.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>Gets or sets whether an attempt had an unknown outcome.</summary>
    public bool MayBeStored { get; set; }

    /// <summary>Gets whether it was split from a batch that may be stored. The broker cannot recognize a part as a duplicate.</summary>
    public bool MayBeStoredInParent { get; private init; }

    /// <summary>Completes when every record's fate is known.</summary>
    public Task Done
    {
        get
        {
            var waited = Volatile.Read(ref done);
            if (waited is null)
            {
                var fresh = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                waited = Interlocked.CompareExchange(ref done, fresh, null) ?? fresh;
            }

            return waited.Task;
        }
    }

    public override int Size => built.Length;

    public bool HasRoom(int recordBytes, int batchBytes) => Count == 0 || builder.UncompressedSize + recordBytes <= batchBytes;

    public void Append(in ProducerRecord record, long reservedBytes, Delivery delivery)
    {
        builder.Append(delivery.TimestampMs, OptionalBytes.From(record.Key), OptionalBytes.From(record.Value), record.Headers);
        ReservedBytes += reservedBytes;
        Track(delivery);
    }

    /// <summary>Returns the index nearest to the middle at which the batch may be split, or 0 if there is none.</summary>
    public int FindSplit(Func<Action<DeliveryReport>?, Action<DeliveryReport>?, bool>? stayTogether) => stayTogether is null
        ? Count / 2
        : Enumerable.Range(1, Count - 1).Where(index => !stayTogether(DeliveryOf(index - 1).Callback, DeliveryOf(index).Callback))
            .DefaultIfEmpty().MinBy(index => Math.Abs(index - (Count / 2)));

    /// <summary>
    /// Moves the records into two batches (KIP-126). They cover the same sequences, so later batches stay valid.
    /// <see cref="Done"/> completes when both are done.
    /// </summary>
    public ProducerBatch[] Split(BatchProperties properties, int index)
    {
        var reserved = ReservedBytes * index / Count;
        ProducerBatch[] parts = [CreatePart(0, reserved), CreatePart(index, ReservedBytes - reserved)];
        if (!BatchEntry.TryRead(built.Span, out var entry, out _)
            || BatchRecords.TryOpen(entry, builder.UncompressedSize, out var records) != RecordsProblem.None)
        {
            throw new InvalidOperationException($"Failed to reopen a batch for {Partition}.");
        }

        using (records)
        {
            for (var i = 0; records.MoveNext(); i++)
            {
                parts[i < index ? 0 : 1].Append(records.Current, DeliveryOf(i));
            }
        }

        foreach (var part in parts)
        {
            part.Build();
            if (Identity is { } identity)
            {
                part.Stamp(identity, RecordBatch.SequenceAfter(BaseSequence, (int)(part.Ordinal - Ordinal)));
            }
        }

        _ = Task.WhenAll(parts[0].Done, parts[1].Done).ContinueWith(_ => Finish(), TaskScheduler.Default);
        return parts;

        ProducerBatch CreatePart(int start, long reservedBytes) => new(Partition, properties, builder.UncompressedSize / 2, CreatedAt)
        {
            Ordinal = Ordinal + start,
            ReservedBytes = reservedBytes,
            MayBeStoredInParent = MayBeStored || MayBeStoredInParent,
        };
    }

    /// <summary>Removes the sequence from a batch that the broker has not stored.</summary>
    public void ClearSequence() => (Identity, MayBeStored) = (null, false);

    /// <summary>Makes the bytes, once.</summary>
    /// <exception cref="KafkaException">The records cannot be compressed.</exception>
    public void Build()
    {
        if (built.IsEmpty)
        {
            var problem = builder.Build(out var bytes);
            if (problem != RecordsProblem.None)
            {
                throw new KafkaException(ErrorCode.UnsupportedCompressionType, $"a batch for {Partition} cannot be compressed: {problem}");
            }

            built = MemoryMarshal.AsMemory(bytes);
        }
    }

    /// <summary>Writes the producer's identity and the sequence number into the built batch.</summary>
    public void Stamp(ProducerIdentity identity, int baseSequence)
    {
        BaseSequence = baseSequence;
        Identity = identity;
        var span = built.Span;
        BinaryPrimitives.WriteInt64BigEndian(span[RecordBatch.ProducerIdAt..], identity.ProducerId);
        BinaryPrimitives.WriteInt16BigEndian(span[RecordBatch.ProducerEpochAt..], identity.Epoch);
        BinaryPrimitives.WriteInt32BigEndian(span[RecordBatch.BaseSequenceAt..], baseSequence);
        BatchPatch.RenewCrc(span);
    }

    /// <param name="baseOffset">-1 when unknown.</param>
    /// <param name="logAppendTime">-1 when the records keep their own time.</param>
    public void Succeed(long baseOffset, long logAppendTime, ILogger log)
    {
        for (var i = 0; i < Count; i++)
        {
            var delivery = DeliveryOf(i);
            if (delivery.IsWanted)
            {
                delivery.Succeed(new RecordMetadata(Partition, baseOffset < 0 ? -1 : baseOffset + i, logAppendTime < 0 ? delivery.TimestampMs : logAppendTime), log);
            }
        }

        Finish();
    }

    public void Fail(Exception error, ILogger log)
    {
        for (var i = 0; i < Count; i++)
        {
            DeliveryOf(i).Fail(error, log);
        }

        Finish();
    }

    public override bool TryGetMemory(out ReadOnlyMemory<byte> memory)
    {
        memory = built;
        return true;
    }

    public override void CopyTo(Span<byte> destination) => built.Span.CopyTo(destination);

    protected override void OnReleased()
    {
        var size = builder.UncompressedSize;
        builder.Dispose();
        if (size > MaxPooledRecordBytes && Count == 1)
        {
            // Takes the array out of the shared pool again, which would keep one of that size for each thread.
            _ = ArrayPool<byte>.Shared.Rent(size);
            built = default;
        }
    }

    private static TaskCompletionSource CreateFinished()
    {
        var finished = new TaskCompletionSource();
        finished.SetResult();
        return finished;
    }

    private void Append(Record record, Delivery delivery)
    {
        var headers = new List<RecordHeader>(record.HeaderCount);
        foreach (var header in record.Headers)
        {
            var value = header.Value.HasValue ? new ReadOnlyMemory<byte>(header.Value.ToArray()) : default(ReadOnlyMemory<byte>?);
            headers.Add(new RecordHeader(Encoding.UTF8.GetString(header.Key), value));
        }

        builder.Append(record.Timestamp, record.Key, record.Value, CollectionsMarshal.AsSpan(headers));
        Track(delivery);
    }

    private void Track(Delivery delivery)
    {
        if (Count == 1)
        {
            first = delivery;
        }
        else if (delivery.IsWanted)
        {
            others ??= [];
            while (others.Count < Count - 2)
            {
                others.Add(default);
            }

            others.Add(delivery);
        }
    }

    private Delivery DeliveryOf(int index) => index == 0 ? first : index <= others?.Count ? others[index - 1] : default;

    private void Finish() => Interlocked.CompareExchange(ref done, Finished, null)?.TrySetResult();
}
