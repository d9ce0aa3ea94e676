using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Core;

/// <summary>An unfinished message in a queue's window: ready, held by a consumer, or on its way to the dead-letter exchange.</summary>
internal sealed class QueueEntry(in MessageFacts facts)
{
    public long Offset { get; } = facts.Offset;

    public int Size { get; } = facts.Size;

    public byte Priority { get; } = facts.Priority;

    public long EnqueuedMs { get; } = facts.EnqueuedMs;

    /// <summary>Gets the time at which the message's own TTL ends.</summary>
    public long ExpiresMs { get; } = facts.EnqueuedMs + facts.TtlMs ?? long.MaxValue;

    /// <summary>Gets or sets how often consumers have returned the message.</summary>
    public int Returns { get; set; }

    /// <summary>Gets or sets whether a consumer may have seen the message.</summary>
    public bool IsRedelivered { get; set; }

    /// <summary>Gets or sets the message if it is in memory. A durable queue can read it from its log.</summary>
    public QueueMessage? Message { get; set; }

    /// <summary>Gets or sets the entry with the next lower offset.</summary>
    public QueueEntry? Previous { get; set; }

    public QueueEntry? Next { get; set; }
}

/// <summary>The entries of a window in the order of their offsets, which can finish in any order.</summary>
internal sealed class OpenEntries
{
    private QueueEntry? last;

    public QueueEntry? First { get; private set; }

    public int Count { get; private set; }

    /// <summary>Gets the footprint of the messages that are in memory.</summary>
    public long MemoryBytes { get; private set; }

    public void Add(QueueEntry entry)
    {
        (entry.Previous, last) = (last, entry);
        entry.Previous?.Next = entry;
        First ??= entry;
        Count++;
        MemoryBytes += entry.Message?.Footprint ?? 0;
    }

    public void Remove(QueueEntry entry)
    {
        First = entry == First ? entry.Next : First;
        last = entry == last ? entry.Previous : last;
        entry.Previous?.Next = entry.Next;
        entry.Next?.Previous = entry.Previous;
        (entry.Previous, entry.Next) = (null, null);
        Count--;
        Evict(entry);
    }

    public void Evict(QueueEntry entry)
    {
        MemoryBytes -= entry.Message?.Footprint ?? 0;
        entry.Message = null;
    }

    public void EvictAll()
    {
        for (var entry = First; entry is not null && MemoryBytes > 0; entry = entry.Next)
        {
            Evict(entry);
        }
    }
}
