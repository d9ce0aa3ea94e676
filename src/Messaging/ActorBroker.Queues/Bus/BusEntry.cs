using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Bus;

/// <summary>An unfinished record of a Service Bus entity. Its state is that of the record, and changes only with a new one.</summary>
internal sealed class BusEntry
{
    public static IComparer<BusEntry> BySequence { get; } =
        Comparer<BusEntry>.Create(static (one, other) => one.Sequence.CompareTo(other.Sequence));

    public long Offset { get; init; }

    public long Sequence { get; set; }

    public long EnqueuedMs { get; init; }

    /// <summary>Gets the time at which a scheduled message becomes active, or any other expires.</summary>
    public long DueMs { get; init; } = long.MaxValue;

    /// <summary>Gets or sets the time under which the entry is listed for a timer.</summary>
    public long DeadlineMs { get; set; } = long.MaxValue;

    public int Size { get; init; }

    /// <summary>Gets or sets the number of deliveries that were abandoned or whose lock has expired.</summary>
    public int DeliveryCount { get; set; }

    public BusState State { get; init; }

    public Subqueue Part { get; init; }

    /// <summary>Gets or sets whether the entry waits for the record that replaces it, or for its transfer to another entity.</summary>
    public bool IsMoving { get; set; }

    public bool IsFinished { get; set; }

    /// <summary>Gets or sets whether a consumer may have seen the message.</summary>
    public bool IsRedelivered { get; set; }

    /// <summary>Gets or sets whether a lock from an earlier leader still holds, because this one has not handed the message out.</summary>
    public bool HonorsEarlierLock { get; set; }

    /// <summary>Gets or sets whether the share state has the finished offsets between the previous entry and this one.</summary>
    public bool IsGapStored { get; set; }

    public MessageLock? Lock { get; set; }

    public MessageSession? Session { get; init; }

    /// <summary>Gets or sets the message while it is cached.</summary>
    public QueueMessage? Message { get; set; }

    /// <summary>Gets or sets the entry with the next lower offset.</summary>
    public BusEntry? Previous { get; set; }

    public BusEntry? Next { get; set; }

    public bool IsFree => Lock is null && !IsMoving && !IsFinished;

    /// <summary>Gets whether a client can see the entry as a message.</summary>
    public bool IsMessage => State is BusState.Active or BusState.Deferred or BusState.Scheduled;
}

/// <param name="owner">The consumer with which the lock ends; null for a lock that ends only by its time.</param>
internal sealed class MessageLock(Guid token, BusConsumer? owner)
{
    public Guid Token => token;

    public BusConsumer? Owner => owner;

    public long UntilMs { get; set; } = long.MaxValue;
}

/// <summary>A consumer of an entity, or a client that gets messages on request.</summary>
internal sealed class BusConsumer(Guid id, ConsumerTraits traits)
{
    public MessageHolder Holder { get; } = new(id, traits);

    public Guid Id => id;

    public BusAccess? Access => traits.Bus;

    public Subqueue Part => traits.Bus?.Part ?? Subqueue.Main;

    /// <summary>Gets the messages whose locks end with the consumer, by offset.</summary>
    public Dictionary<long, BusEntry> Held { get; } = [];

    public MessageSession? Session { get; set; }

    /// <summary>Gets or sets the end of the session's lock, or of the wait for a session.</summary>
    public long UntilMs { get; set; } = long.MaxValue;

    /// <summary>Gets or sets the consumer's place among those that wait for the next session.</summary>
    public LinkedListNode<BusConsumer>? Waiting { get; set; }
}

/// <summary>A session that has messages, a state or a consumer.</summary>
internal sealed class MessageSession(string id)
{
    public string Id => id;

    public SortedSet<BusEntry> Ready { get; } = new(BusEntry.BySequence);

    /// <summary>Gets or sets the number of entries, including the state.</summary>
    public int Count { get; set; }

    /// <summary>Gets or sets the number of messages that will be ready again. No later one may overtake them.</summary>
    public int Returning { get; set; }

    public BusEntry? State { get; set; }

    public BusConsumer? Owner { get; set; }

    /// <summary>Gets or sets the session's place among those that have messages, but no consumer.</summary>
    public LinkedListNode<MessageSession>? Available { get; set; }
}
