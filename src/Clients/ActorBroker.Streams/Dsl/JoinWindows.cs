namespace ActorBroker.Streams;

/// <summary>How far apart the timestamps of two joined records can be. Both bounds are included.</summary>
public sealed class JoinWindows
{
    private readonly long beforeMs;
    private readonly long afterMs;

    private JoinWindows(TimeSpan before, TimeSpan after, TimeSpan grace) =>
        (beforeMs, afterMs, GraceMs) = (Milliseconds.Of(before), Milliseconds.Of(after), Milliseconds.Of(grace));

    internal long GraceMs { get; }

    /// <summary>Gets a value indicating whether an unmatched record is emitted at once, even if a match follows.</summary>
    internal bool EmitsEagerly { get; private init; }

    internal long SizeMs => beforeMs + afterMs;

    /// <summary>Gets the retention. Stores exclude its bound, which a one-sided window without grace must still read.</summary>
    internal long RetentionMs => Math.Max(SizeMs + GraceMs, Math.Max(beforeMs, afterMs) + 1);

    /// <summary>Matches records that are at most <paramref name="timeDifference"/> apart, in either order.</summary>
    public static JoinWindows Within(TimeSpan timeDifference, TimeSpan grace = default) => new(timeDifference, timeDifference, grace);

    /// <summary>Matches right records from <paramref name="before"/> a left record until <paramref name="after"/> it.</summary>
    public static JoinWindows Between(TimeSpan before, TimeSpan after, TimeSpan grace = default) => new(before, after, grace);

    internal static JoinWindows Eager(TimeSpan before, TimeSpan after, TimeSpan grace) => new(before, after, grace) { EmitsEagerly = true };

    /// <summary>Returns how much later a match can be, for a record of the left (1) or right (0) side.</summary>
    internal long AheadMs(byte side) => side == 1 ? afterMs : beforeMs;
}
