using System.Text.Json.Serialization;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Peers;

/// <summary>A request that only a Service Bus entity serves.</summary>
internal abstract record BusRequest : PeerMessage
{
    /// <summary>Gets the consumer whose session the request is about; null for none.</summary>
    public Guid? Session { get; init; }
}

/// <summary>Stores messages atomically, and sets their sequence numbers. Each has an origin, or follows one that has.</summary>
/// <param name="IsTransfer">Whether another entity sends them. Their notes then apply, and a subscription sets its statistics.</param>
/// <param name="IsCounted">Whether they already count towards the entity's size, because a transaction has stored them there.</param>
internal sealed record SendToEntity(bool IsTransfer, bool IsCounted = false) : BusRequest
{
    /// <summary>Gets whether Event Grid's API has checked the messages. An Event Grid topic accepts no others.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AreEvents { get; init; }
}

/// <summary>Sets sequence numbers that no other message gets, for messages that a transaction schedules.</summary>
internal sealed record ReserveSequences(int Count) : BusRequest;

/// <summary>Settles messages, cancels scheduled ones, and sets the session's state. It completes when all that is stored.</summary>
/// <remarks>Outside a transaction, it sets the indexes of the lost locks, and applies the other settlements.</remarks>
internal sealed record ChangeEntity(LockSettlement[] Settlements, long[] Cancellations) : BusRequest
{
    /// <summary>Gets the id of a transaction, whose changes and outgoing messages are stored all or not at all.</summary>
    public Guid? Transaction { get; init; }

    public bool SetsSessionState { get; init; }

    /// <summary>Gets the session's new state; null to remove it.</summary>
    public byte[]? SessionState { get; init; }
}

/// <summary>Sets the new end of message locks, and fails if one is lost.</summary>
/// <param name="Extends">False to only check the locks.</param>
internal sealed record RenewLocks(Guid[] Tokens, bool Extends) : BusRequest;

/// <summary>Sets messages in any state and their notes, in the order of their sequence numbers.</summary>
/// <param name="SessionId">The only session to include; null for all.</param>
internal sealed record BrowseEntity(Subqueue Part, long From, int MaxCount, string? SessionId) : BusRequest;

/// <summary>Locks or deletes deferred messages, and sets them and their notes. It fails if one is missing.</summary>
internal sealed record ReceiveDeferred(Subqueue Part, long[] Sequences, bool Deletes) : BusRequest;

/// <summary>Deletes the oldest active messages that are not locked, and sets their count.</summary>
internal sealed record DeleteOldMessages(Subqueue Part, int MaxCount, long BeforeMs) : BusRequest;

/// <summary>Makes the oldest dead letters that are not locked new messages of the entity, and sets their count.</summary>
internal sealed record ReplayDeadLetters(int MaxCount) : BusRequest;

/// <summary>Sets the new end of the session's lock.</summary>
internal sealed record RenewSession : BusRequest;

/// <summary>Sets one message whose body is the session's state, or none.</summary>
internal sealed record GetSessionState : BusRequest;

/// <summary>Sets the ids of sessions, in ordinal order.</summary>
/// <param name="StateChangedAfterMs">Selects the sessions by the time of their state; null for those with active messages.</param>
internal sealed record ListSessions(long? StateChangedAfterMs, int Skip, int MaxCount) : BusRequest;

/// <summary>What a Service Bus entity adds to a delivery.</summary>
/// <param name="TtlMs">The effective time to live from <paramref name="EnqueuedMs"/>; null for none.</param>
/// <param name="LockToken">Empty unless the delivery has a timed lock.</param>
internal sealed record BusDelivery(
    [property: JsonPropertyName("n")] long Sequence,
    [property: JsonPropertyName("e")] long EnqueuedMs,
    [property: JsonPropertyName("t")] long? TtlMs,
    [property: JsonPropertyName("s")] BusState State,
    [property: JsonPropertyName("k")] Guid LockToken,
    [property: JsonPropertyName("u")] long LockedUntilMs);

/// <summary>The counts of a Service Bus entity.</summary>
/// <param name="Active">The active messages, including locked ones.</param>
/// <param name="Transfers">The messages of transactions that have not reached their destinations.</param>
/// <param name="Bytes">The size of all messages and session states. A topic includes those of its subscriptions.</param>
/// <param name="AccessedMs">The time of the last use, or at which the leader took over.</param>
internal sealed record BusCounts(
    int Active, int Deferred, int Scheduled, int DeadLetters, int Transfers, int TransferDeadLetters, int Sessions, long Bytes,
    long AccessedMs)
{
    /// <summary>Gets the number of messages in all states and subqueues.</summary>
    [JsonIgnore]
    public int Messages => Active + Deferred + Scheduled + DeadLetters + Transfers + TransferDeadLetters;
}
