using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Producers;

/// <summary>
/// Keeps records out of the log whose transaction nobody would end (KIP-890). A producer without an open transaction gets a number; when its coordinator knows that the transaction is to
/// reach this log, the producer is admitted under that number, and its next batch may open the transaction. A marker of its epoch in between makes the number worthless. The log's writer alone; in memory alone.
/// </summary>
internal sealed class TransactionAdmissions
{
    private Dictionary<(ProducerId, ProducerEpoch), Admission>? admissions;
    private long lastNumber;

    /// <returns>The number for <see cref="Admit"/>.</returns>
    public long Request(in NewTransaction transaction, long nowMs)
    {
        var key = (transaction.Producer, transaction.Epoch);
        if (admissions?.TryGetValue(key, out var earlier) != true)
        {
            earlier = (admissions ??= [])[key] = new Admission(++lastNumber, transaction.Sequence, transaction.RaisesEpochs, nowMs);
        }

        earlier!.LowestSequence = Math.Min(earlier.LowestSequence, transaction.Sequence);
        return earlier.Number;
    }

    public void Admit(ProducerId producer, ProducerEpoch epoch, long number)
    {
        if (admissions?.TryGetValue((producer, epoch), out var admission) == true && admission.Number == number)
        {
            admission.IsGiven = true;
        }
    }

    /// <summary>Judges the first batch of a transaction.</summary>
    /// <param name="isKnown">Whether the log has earlier batches of the producer in mind.</param>
    public AppendStatus Check(in BatchHeader header, bool isKnown)
    {
        if (admissions?.TryGetValue((header.ProducerId, header.ProducerEpoch), out var admission) != true || !admission!.IsGiven)
        {
            return AppendStatus.InvalidTransactionState;
        }

        // One that was sent before it, on another connection, is still to come.
        var isAhead = admission.LowestSequence != RecordBatch.NoSequence && header.BaseSequence > admission.LowestSequence;
        return isAhead || (admission.RaisesEpochs && !isKnown && header.BaseSequence > 0)
            ? AppendStatus.OutOfOrderSequence
            : AppendStatus.Appended;
    }

    /// <summary>The transaction has begun, or ended.</summary>
    /// <param name="isEnd">Where each transaction has an epoch of its own, the marker of the one before has the epoch of the next, which may be announced already.</param>
    public void Forget(ProducerId producer, ProducerEpoch epoch, bool isEnd)
    {
        if (!isEnd || admissions?.GetValueOrDefault((producer, epoch)) is not { RaisesEpochs: true })
        {
            admissions?.Remove((producer, epoch));
        }
    }

    public void RemoveExpired(long nowMs, long expirationMs)
    {
        if (admissions is null)
        {
            return;
        }

        foreach (var (key, admission) in admissions)
        {
            if (nowMs - admission.SinceMs >= expirationMs)
            {
                admissions.Remove(key);
            }
        }
    }

    private sealed class Admission(long number, int lowestSequence, bool raisesEpochs, long sinceMs)
    {
        public long Number => number;

        public int LowestSequence { get; set; } = lowestSequence;

        public bool RaisesEpochs => raisesEpochs;

        public long SinceMs => sinceMs;

        public bool IsGiven { get; set; }
    }
}
