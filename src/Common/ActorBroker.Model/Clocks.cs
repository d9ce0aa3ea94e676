namespace ActorBroker.Model;

/// <summary>
/// The two clocks of a node. In production both are the system's; a test may move the second one on, and nobody who waits for something notices. docs/decisions/0020-two-clocks.md says what goes by which.
/// </summary>
/// <param name="Waits">For what somebody waits for: answers, retries, long polls, heartbeats between nodes.</param>
/// <param name="Policy">For what is decided by how old something is, or how long it was silent: retention, sessions, transactions, locks.</param>
public sealed record Clocks(TimeProvider Waits, TimeProvider Policy)
{
    /// <summary>Both are the system's.</summary>
    public static Clocks System { get; } = new(TimeProvider.System, TimeProvider.System);

    /// <summary>
    /// Gets whether the age of data may be judged by <see cref="Policy"/>. False while the clock is unconfirmed or
    /// wrong.
    /// </summary>
    internal bool MayExpire => Policy is not ClusterClock { Condition: not ClockCondition.Confirmed };

    /// <summary>Gets the time, in milliseconds since 1970, by which data expires. It is 0 unless <see cref="MayExpire"/>.</summary>
    internal long ExpiryNowMs => MayExpire ? Policy.GetUtcNow().ToUnixTimeMilliseconds() : 0;

    /// <summary>One clock for both.</summary>
    public static implicit operator Clocks(TimeProvider time) => new(time, time);
}
