namespace ActorBroker.Engine;

/// <summary>
/// Milliseconds since 1970 that pass evenly: the wall clock's when they are first asked for, and then those that really go by. Whoever sets the wall
/// clock neither ends a member's session nor makes it last for ever; commits made later have the time that the clock would have had. It is written into records, and so
/// is a time since 1970, not a <c>MonotonicTime</c>.
/// </summary>
public sealed class SteadyClock(TimeProvider time)
{
    private readonly long startMs = time.GetUtcNow().ToUnixTimeMilliseconds();
    private readonly long startedAt = time.GetTimestamp();

    /// <summary>Milliseconds since 1970.</summary>
    public long NowMs => startMs + (long)time.GetElapsedTime(startedAt).TotalMilliseconds;
}
