namespace ActorBroker.Engine;

/// <summary>
/// A Unix time that starts at the wall clock's and then follows the monotonic clock, so that setting the wall clock neither ends nor
/// extends a session. It stands still while the machine sleeps, so its readings must be corrected before they are stored.
/// </summary>
public sealed class SteadyClock(TimeProvider time)
{
    private readonly long startMs = time.GetUtcNow().ToUnixTimeMilliseconds();
    private readonly long startedAt = time.GetTimestamp();

    /// <summary>Milliseconds since 1970.</summary>
    public long NowMs => startMs + (long)time.GetElapsedTime(startedAt).TotalMilliseconds;

    /// <summary>Gets how far this clock has fallen behind the wall clock, as during a machine's sleep; 0 below one second.</summary>
    internal long LagMs => time.GetUtcNow().ToUnixTimeMilliseconds() - NowMs is >= 1000 and var lagMs ? lagMs : 0;
}
