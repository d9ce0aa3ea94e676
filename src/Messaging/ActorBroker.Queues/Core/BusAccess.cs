using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Core;

/// <summary>Makes a consumer a Service Bus receiver, whose locks are timed and outlive it.</summary>
/// <param name="IsSession">Whether the consumer locks a session. That lock ends with the consumer.</param>
/// <param name="SessionId">The session to lock; null for the next one that has messages.</param>
/// <param name="WaitMs">How long to wait for the next session.</param>
internal sealed record BusAccess(Subqueue Part = Subqueue.Main, bool IsSession = false, string? SessionId = null, long WaitMs = 60_000);

internal enum BusOutcome
{
    Complete,

    /// <summary>Unlocks the message, and counts the delivery.</summary>
    Abandon,

    /// <summary>Unlocks the message without counting the delivery.</summary>
    Release,
    Defer,
    DeadLetter,
}

/// <param name="Properties">The application properties to add or replace, such as DeadLetterReason.</param>
internal sealed record LockSettlement(Guid Token, BusOutcome Outcome, FieldTable? Properties = null)
{
    /// <summary>Gets the time for which an abandoned message is scheduled; null to unlock it. It needs services.version 2.</summary>
    public long? RetryAtMs { get; init; }
}
