namespace ActorBroker.Model.Services;

/// <summary>Returns the durable queue that owns a topic; null if the topic is an ordinary one.</summary>
/// <exception cref="IOException">The queue service is unavailable, so the answer is unknown.</exception>
internal delegate Task<ISharedQueue?> SharedQueueFinder(string topic);

/// <summary>A durable queue, for the members of the share group with its topic's name. Implementations are thread-safe.</summary>
internal interface ISharedQueue
{
    /// <summary>Gets the number of messages that the members have locked.</summary>
    int LockCount { get; }

    /// <summary>Locks ready messages with consecutive offsets for a member.</summary>
    /// <param name="wake">Called once if the result is empty, when messages may be ready. It must not block.</param>
    /// <exception cref="IOException">The queue is unavailable.</exception>
    Task<IReadOnlyList<LockedMessage>> AcquireAsync(string member, int maxCount, int maxBytes, QueueLockRules rules, Action wake);

    /// <summary>Takes back messages that could not be sent to their member. They go to the next fetch as the same delivery.</summary>
    void Withhold(string member, IEnumerable<LockedMessage> messages);

    /// <summary>Applies all of a member's decisions, and completes when they are stored.</summary>
    /// <returns>False if the member has lost one of the locks.</returns>
    Task<bool> SettleAsync(string member, IReadOnlyList<(long Offset, LockDecision Decision)> decisions, int lockMs);

    /// <summary>Requeues the messages of a member that has left.</summary>
    void Release(string member);
}

/// <param name="DeliveryCount">The number of deliveries, including this one.</param>
internal readonly record struct LockedMessage(long Offset, short DeliveryCount);

/// <summary>What a share group's settings mean for its queue.</summary>
/// <param name="IgnoredSettings">The names of the group's settings that have no effect on a queue.</param>
internal sealed record QueueLockRules(int LockMs, int MaxLocks, IReadOnlyList<string> IgnoredSettings);

internal enum LockDecision
{
    Accept,
    Release,
    Reject,
    Renew,
}
