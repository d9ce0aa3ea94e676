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

    /// <summary>Gets or sets whether an earlier leader may have sent the message to the dead-letter exchange.</summary>
    public bool MayBeDeadLettered { get; set; }

    public bool IsDying { get; set; }

    /// <summary>Gets why an earlier leader has started to dead-letter it, if its delivery count says so.</summary>
    public DeathReason? StoredRejection { get; init; }

    /// <summary>Gets or sets whether a client has reported what became of the message under an earlier leader.</summary>
    public bool IsClaimed { get; set; }

    /// <summary>Gets or sets the message if it is in memory. A durable queue can read it from its log.</summary>
    public QueueMessage? Message { get; set; }

    /// <summary>Gets or sets the entry of the same priority level with the next lower offset.</summary>
    public QueueEntry? Previous { get; set; }

    public QueueEntry? Next { get; set; }
}
