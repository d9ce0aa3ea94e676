namespace ActorBroker.Streams;

/// <summary>Windows for an aggregation. The grace period, 0 by default, is how long a window accepts late records.</summary>
public abstract class AggregationWindows
{
    private protected AggregationWindows(long sizeMs, TimeSpan grace) => (SizeMs, GraceMs) = (sizeMs, Milliseconds.Of(grace));

    /// <summary>Gets the length of a window, or the inactivity gap of sessions.</summary>
    internal long SizeMs { get; }

    internal long GraceMs { get; }

    /// <summary>Gets the time from a window's end until it closes.</summary>
    internal virtual long CloseDelayMs => GraceMs;

    internal virtual long MinRetentionMs => SizeMs + GraceMs;
}

/// <summary>Windows of a fixed size that are aligned to the Unix epoch. They include their start but not their end.</summary>
public sealed class TimeWindows : AggregationWindows
{
    private TimeWindows(TimeSpan size, TimeSpan advance, TimeSpan grace)
        : base(Milliseconds.Of(size, minMs: 1), grace)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(advance, size);
        AdvanceMs = Milliseconds.Of(advance, minMs: 1);
    }

    internal long AdvanceMs { get; }

    /// <summary>Creates windows that follow each other without overlap.</summary>
    public static TimeWindows Tumbling(TimeSpan size, TimeSpan grace = default) => new(size, size, grace);

    /// <summary>Creates overlapping windows that start every <paramref name="advance"/>, which is at most the size.</summary>
    public static TimeWindows Hopping(TimeSpan size, TimeSpan advance, TimeSpan grace = default) => new(size, advance, grace);
}

/// <summary>Windows that are aligned to the records: one for each distinct set of records. They include both ends.</summary>
public sealed class SlidingWindows : AggregationWindows
{
    private SlidingWindows(long sizeMs, TimeSpan grace)
        : base(sizeMs, grace)
    {
    }

    internal override long MinRetentionMs => Math.Max(1, 2 * SizeMs) + GraceMs;

    /// <summary>Creates windows whose records are at most <paramref name="timeDifference"/> apart.</summary>
    public static SlidingWindows Of(TimeSpan timeDifference, TimeSpan grace = default) => new(Milliseconds.Of(timeDifference), grace);
}

/// <summary>Windows that span a key's periods of activity. They include both ends.</summary>
public sealed class SessionWindows : AggregationWindows
{
    private SessionWindows(long gapMs, TimeSpan grace)
        : base(gapMs, grace)
    {
    }

    internal override long CloseDelayMs => SizeMs + GraceMs;

    /// <summary>Creates sessions that end when a key has no record for longer than <paramref name="inactivityGap"/>.</summary>
    public static SessionWindows Of(TimeSpan inactivityGap, TimeSpan grace = default) => new(Milliseconds.Of(inactivityGap, 1), grace);
}
