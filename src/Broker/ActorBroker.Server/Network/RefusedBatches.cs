using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Server.Network;

/// <summary>
/// What could not be appended just now of what the idempotent producers of a connection sent. They send several batches ahead. When the first is refused, as by a partition that has no leader yet, and the second finds
/// one, a log that has never heard of the producer would take the second, and the first never again. So what was under way behind a refused batch is refused too. That batch may never come here again,
/// when another leader has taken it. Any thread.
/// </summary>
internal sealed class RefusedBatches
{
    /// <summary>A client that names more producers than this at once is not one that waits for its batches.</summary>
    private const int Most = 1_000;

    /// <summary>Idempotent producers have no more requests under way.</summary>
    private const int MostUnderWay = 5;

    private readonly Dictionary<(TopicPartition Partition, long ProducerId, short Epoch), (int Sequence, int Behind)> sequences = [];
    private readonly Lock gate = new();
    private volatile bool isEmpty = true;

    /// <summary>Takes no lock: it is asked for each append.</summary>
    public bool IsEmpty => isEmpty;

    /// <param name="batches">What was refused; only the first batch is looked at.</param>
    public void Add(in TopicPartition partition, ReadOnlySpan<byte> batches)
    {
        if (!TryRead(batches, out var batch) || batch.ProducerId < 0)
        {
            return;
        }

        lock (gate)
        {
            var key = (partition, batch.ProducerId, batch.ProducerEpoch);
            if (sequences.Count < Most && (!sequences.TryGetValue(key, out var first) || !IsBefore(first.Sequence, batch.BaseSequence)))
            {
                sequences[key] = (batch.BaseSequence, 0);
                isEmpty = false;
            }
        }
    }

    /// <summary>Whether a batch lies behind a refused one. The refused one itself is forgotten: it has its next chance.</summary>
    /// <param name="isNext">Whether the log has all that the producer sent before this batch.</param>
    public bool IsBehind(in TopicPartition partition, ReadOnlySpan<byte> batches, bool isNext)
    {
        if (!TryRead(batches, out var batch) || batch.ProducerId < 0)
        {
            return false;
        }

        lock (gate)
        {
            var key = (partition, batch.ProducerId, batch.ProducerEpoch);
            if (!sequences.TryGetValue(key, out var first))
            {
                return false;
            }

            if (!isNext && first.Behind < MostUnderWay && IsBefore(first.Sequence, batch.BaseSequence))
            {
                sequences[key] = first with { Behind = first.Behind + 1 };
                return true;
            }

            sequences.Remove(key);
            isEmpty = sequences.Count == 0;
            return false;
        }
    }

    /// <summary>Sequences begin again with 0 after the largest one.</summary>
    private static bool IsBefore(int sequence, int other) => sequence != other && ((other - sequence) & int.MaxValue) < 1 << 30;

    private static bool TryRead(ReadOnlySpan<byte> batches, out RecordBatchView batch) =>
        RecordBatchView.TryRead(batches, out batch, out _) && batch.Magic == RecordBatch.CurrentMagic;
}
