namespace ActorBroker.Membership;

/// <summary>
/// How long this process was held up of late, as on a busy machine. Who hears late himself cannot tell from silence that others are gone. All detectors of a process share one; each look of theirs, which
/// <c>unreachable-nodes-reaper-interval</c> makes regular, is compared with the look before.
/// </summary>
internal sealed class OwnPauses(TimeProvider time)
{
    /// <summary>Garbage collections and compiling are no sign of a busy machine.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(250);

    /// <summary>Longer ones are no sign of it either: the process was stopped, and others may have gone on without it.</summary>
    private static readonly TimeSpan LongestOfBusy = TimeSpan.FromSeconds(3);

    /// <summary>Pauses count for one to two of these.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(15);

    private readonly Lock gate = new();
    private long lookedAt = time.GetTimestamp();
    private long periodBegan = time.GetTimestamp();
    private TimeSpan longestBefore;
    private TimeSpan longest;

    /// <summary>Zero on a machine that has time.</summary>
    public TimeSpan Longest
    {
        get
        {
            lock (gate)
            {
                return longest > longestBefore ? longest : longestBefore;
            }
        }
    }

    /// <summary>Somebody is watched from now on: until now there may have been nobody, and no looks.</summary>
    public void Begin()
    {
        lock (gate)
        {
            lookedAt = time.GetTimestamp();
        }
    }

    /// <summary>Notes that the next check is planned later than usual, which is not a pause.</summary>
    public void ExpectSleep(TimeSpan extra)
    {
        lock (gate)
        {
            lookedAt = time.GetTimestamp() + (long)(Math.Max(0, extra.TotalSeconds) * time.TimestampFrequency);
        }
    }

    public void Look()
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            var pause = time.GetElapsedTime(lookedAt, now);
            lookedAt = Math.Max(lookedAt, now);
            if (time.GetElapsedTime(periodBegan, now) >= Memory)
            {
                (longestBefore, longest, periodBegan) = (longest, TimeSpan.Zero, now);
            }

            if (pause >= Shortest && pause <= LongestOfBusy && pause > longest)
            {
                longest = pause;
            }
        }
    }
}
