using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Storage.Contracts;

namespace ActorBroker.Storage.Producers;

/// <summary>The open transactions of a log. Its writer opens and closes them; any thread may look.</summary>
internal sealed class OpenTransactions
{
    /// <summary>The writer's: the oldest one holds the last stable offset.</summary>
    private readonly SortedDictionary<Offset, ProducerId> byOffset = [];

    private readonly ConcurrentDictionary<ProducerId, OpenTransaction> byProducer = new(concurrencyLevel: 1, capacity: 4);

    /// <summary>The first offset of the oldest one; null when there is none. The writer's.</summary>
    public Offset? FirstOffset => byOffset.Count > 0 ? byOffset.First().Key : null;

    /// <summary>Notes a transaction, or the newer epoch of its producer.</summary>
    public void Set(in OpenTransaction transaction)
    {
        byOffset[transaction.FirstOffset] = transaction.Producer;
        byProducer[transaction.Producer] = transaction;
    }

    public void Remove(ProducerId producer)
    {
        if (byProducer.TryRemove(producer, out var transaction))
        {
            byOffset.Remove(transaction.FirstOffset);
        }
    }

    /// <summary>Any thread.</summary>
    public bool Contains(ProducerId producer, ProducerEpoch epoch) => byProducer.TryGetValue(producer, out var transaction) && transaction.Epoch == epoch;

    /// <summary>The oldest one; null when there is none. Any thread.</summary>
    public OpenTransaction? FindOldest()
    {
        OpenTransaction? oldest = null;
        foreach (var (_, transaction) in byProducer)
        {
            if (oldest is null || transaction.FirstOffset < oldest.Value.FirstOffset)
            {
                oldest = transaction;
            }
        }

        return oldest;
    }
}
