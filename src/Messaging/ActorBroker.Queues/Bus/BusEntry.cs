using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Bus;

/// <summary>An unfinished record of a Service Bus entity. Its state is that of the record, and changes only with a new one.</summary>
/// <remarks>Only a locked or moving entry stays in memory. Any other is a copy of its row, which must not be kept across changes.</remarks>
internal sealed class BusEntry(long offset, EntryRow row)
{
    public long Offset => offset;

    public long Sequence => row.Sequence;

    public long EnqueuedMs => row.EnqueuedMs;

    /// <summary>Gets the time at which a scheduled message becomes active, or any other expires.</summary>
    public long DueMs => row.DueMs;

    /// <summary>Gets the line in which the entry waits. See <see cref="BusLanes"/>.</summary>
    public long Lane => row.Lane;

    public int Size => row.Size;

    public BusState State => row.State;

    public Subqueue Part => row.Part;

    /// <summary>Gets the number of the entry's session, or null.</summary>
    public long? Session => Lane >= BusLanes.FirstSession ? Lane : null;

    /// <summary>Gets or sets the number of deliveries that were abandoned or whose lock has expired.</summary>
    public int DeliveryCount { get => row.DeliveryCount; set => row = row with { DeliveryCount = value }; }

    /// <summary>Gets or sets whether a consumer may have seen the message.</summary>
    public bool IsRedelivered { get => row.IsRedelivered; set => row = row with { IsRedelivered = value }; }

    /// <summary>Gets or sets whether a lock from an earlier leader still holds, because this one has not handed the message out.</summary>
    public bool HonorsEarlierLock { get => row.HonorsEarlierLock; set => row = row with { HonorsEarlierLock = value }; }

    /// <summary>Gets or sets whether the entry waits for the record that replaces it, or for its transfer to another entity.</summary>
    public bool IsMoving { get; set; }

    public bool IsFinished { get; set; }

    public MessageLock? Lock { get; set; }

    public EntryRow Row => row;

    public bool IsActiveInMain => State == BusState.Active && Part == Subqueue.Main;

    /// <summary>Gets whether the message is delivered before those of earlier records, because it has replaced one.</summary>
    public bool IsDisplaced => IsActiveInMain && Sequence != Offset + 1;

    /// <summary>Gets whether the message was abandoned with a delay. It keeps its age and its delivery count when it is due.</summary>
    public bool IsDelayed => State == BusState.Scheduled && DeliveryCount > 0;

    public bool IsFree => Lock is null && !IsMoving && !IsFinished;

    /// <summary>Gets whether a client can see the entry as a message.</summary>
    public bool IsMessage => State is BusState.Active or BusState.Deferred or BusState.Scheduled;
}

/// <summary>A <see cref="BusEntry"/> as it is kept in the index.</summary>
internal readonly record struct EntryRow(
    long Sequence, long EnqueuedMs, long DueMs, long Lane, int Size, int DeliveryCount, BusState State, Subqueue Part,
    bool IsRedelivered = false, bool HonorsEarlierLock = false);

/// <summary>Numbers the lines in which messages wait. Each subqueue, session and destination of transactions has one.</summary>
internal static class BusLanes
{
    /// <summary>The messages without a session in an entity that requires one. Only a Kafka producer can write them.</summary>
    public const long Strays = 3;

    public const long FirstSession = 4;

    public static long Of(Subqueue part) => (long)part;

    /// <summary>Returns the lane of outgoing messages, which is negative.</summary>
    public static long To(string target) => BusRecords.Digest(target).High | long.MinValue;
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

/// <summary>A locked session.</summary>
/// <param name="Number">The session's lane, which is valid while it has an entry or a lock.</param>
internal sealed record MessageSession(string Id, long Number);
