using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Producers;

/// <summary>One appended batch of an idempotent producer, enough to recognise it when it is sent again.</summary>
internal readonly record struct ProducerBatch(int LastSequence, Offset LastOffset, int OffsetDelta, long Timestamp)
{
    public Offset FirstOffset => LastOffset - OffsetDelta;

    public int FirstSequence => RecordBatch.SequenceAfter(LastSequence, -OffsetDelta);
}

/// <summary>What a log knows about one producer: its epoch, its last batches, its open transaction.</summary>
internal sealed class ProducerEntry
{
    /// <summary>Batches that are remembered: as many as a producer may have in flight (max.in.flight.requests.per.connection with
    /// idempotence).</summary>
    public const int WindowSize = 5;

        public const int NoCoordinatorEpoch = -1;

    private ProducerBatch[] batches = [];
    private int count;

    public ProducerEpoch Epoch { get; private set; } = ProducerEpoch.None;

    public int CoordinatorEpoch { get; set; } = NoCoordinatorEpoch;

    /// <summary>Milliseconds since 1970 of the last batch or marker.</summary>
    public long LastTimestamp { get; set; } = RecordBatch.NoTimestamp;

    /// <summary>First offset of the open transaction; unknown when there is none.</summary>
    public Offset TransactionFirstOffset { get; set; } = Offset.Unknown;

    /// <summary>Gets or sets the offset of the last batch or marker; unknown if a snapshot had no batch of the producer.</summary>
    public Offset LastWriteOffset { get; set; } = Offset.Unknown;

    public bool HasTransaction => TransactionFirstOffset != Offset.Unknown;

    /// <summary>The remembered batches, oldest first.</summary>
    public ReadOnlySpan<ProducerBatch> Batches => batches.AsSpan(0, count);

    public int LastSequence => count == 0 ? RecordBatch.NoSequence : batches[count - 1].LastSequence;

    public Offset LastOffset => count == 0 ? Offset.Unknown : batches[count - 1].LastOffset;

    /// <summary>Moves to another epoch; batches of the epoch before can no longer come again.</summary>
    public void MoveToEpoch(ProducerEpoch epoch)
    {
        if (epoch == Epoch)
        {
            return;
        }

        Epoch = epoch;
        count = 0;
    }

    public void Add(ProducerBatch batch)
    {
        if (count == WindowSize)
        {
            Array.Copy(batches, 1, batches, 0, WindowSize - 1);
            count--;
        }
        else if (count == batches.Length)
        {
            // Most producers of most partitions wrote once.
            Array.Resize(ref batches, count == 0 ? 1 : WindowSize);
        }
        batches[count++] = batch;
        LastTimestamp = batch.Timestamp;
        LastWriteOffset = batch.LastOffset;
    }

    /// <summary>The remembered batch with the same sequences, if the given one repeats it.</summary>
    public ProducerBatch? FindDuplicate(in BatchHeader header)
    {
        if (header.ProducerEpoch != Epoch)
        {
            return null;
        }

        foreach (var batch in Batches)
        {
            if (batch.LastSequence == header.LastSequence && batch.FirstSequence == header.BaseSequence)
            {
                return batch;
            }
        }
        return null;
    }
}
