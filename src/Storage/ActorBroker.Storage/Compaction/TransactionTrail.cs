using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Compaction;

/// <summary>Follows the transactions of a log while its batches go by in order: which data was aborted, and which markers have lost their data.
/// As Kafka's CleanedTransactionMetadata.</summary>
internal sealed class TransactionTrail
{
    private readonly PriorityQueue<AbortedTransaction, Offset> ahead = new();
    private readonly Dictionary<ProducerId, Aborted> aborted = [];
    private readonly HashSet<ProducerId> committed = [];

    /// <summary>Aborted transactions of whose data something was still there when their marker came by.</summary>
    public List<AbortedTransaction> StillWithData { get; } = [];

    /// <summary>Makes aborted transactions known, before the first of their batches comes by.</summary>
    public void Add(IEnumerable<AbortedTransaction> transactions)
    {
        foreach (var transaction in transactions)
        {
            ahead.Enqueue(transaction, transaction.FirstOffset);
        }
    }

    /// <summary>A data batch. True: it belongs to an aborted transaction.</summary>
    public bool OnBatch(RecordBatchView batch)
    {
        Begin(new Offset(batch.LastOffset));
        if (!batch.IsTransactional)
        {
            return false;
        }

        if (aborted.TryGetValue(new ProducerId(batch.ProducerId), out var transaction))
        {
            transaction.HasData = true;
            return true;
        }
        committed.Add(new ProducerId(batch.ProducerId));
        return false;
    }

    /// <summary>A control batch. True: it is the marker of a transaction without any data left.</summary>
    public bool OnControlBatch(RecordBatchView batch)
    {
        Begin(new Offset(batch.LastOffset));
        // Other control records mean something by themselves; and the record of a marker may be gone from a batch that was kept empty.
        if (!TransactionMarker.TryRead(batch, out var marker))
        {
            return batch.RecordCount == 0;
        }

        if (marker.Marker.IsCommit)
        {
            return !committed.Remove(new ProducerId(batch.ProducerId));
        }

        if (!aborted.Remove(new ProducerId(batch.ProducerId), out var transaction) || !transaction.HasData)
        {
            return true;
        }

        StillWithData.Add(transaction.Transaction);
        return false;
    }

    private void Begin(Offset offset)
    {
        while (ahead.TryPeek(out var next, out var first) && first <= offset)
        {
            ahead.Dequeue();
            aborted[next.ProducerId] = new Aborted(next);
        }
    }

    private sealed class Aborted(AbortedTransaction transaction)
    {
        public AbortedTransaction Transaction => transaction;

        public bool HasData { get; set; }
    }
}
