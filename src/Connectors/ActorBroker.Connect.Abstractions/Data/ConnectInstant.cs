namespace ActorBroker.Connect;

/// <summary>The value of a Date, Time or Timestamp. Its range exceeds that of <see cref="DateTimeOffset"/>.</summary>
/// <param name="Milliseconds">The milliseconds since 1970-01-01 UTC; for a Time, since midnight.</param>
public readonly record struct ConnectInstant(long Milliseconds)
{
    internal const long DayMs = 86_400_000;

    /// <summary>Gets the days since 1970-01-01, rounded down.</summary>
    public int Days => (int)((Milliseconds / DayMs) - (Milliseconds % DayMs < 0 ? 1 : 0));

    /// <summary>Creates a Date from the days since 1970-01-01.</summary>
    public static ConnectInstant FromDays(int days) => new(days * DayMs);

    /// <summary>Creates a Date.</summary>
    public static ConnectInstant From(DateOnly date) => FromDays(date.DayNumber - DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber);

    /// <summary>Creates a Time, truncated to milliseconds.</summary>
    public static ConnectInstant From(TimeOnly time) => new(time.Ticks / TimeSpan.TicksPerMillisecond);

    /// <summary>Creates a Timestamp, truncated to milliseconds.</summary>
    public static ConnectInstant From(DateTimeOffset timestamp) => new(timestamp.ToUnixTimeMilliseconds());

    /// <summary>Returns the instant in UTC.</summary>
    /// <exception cref="ConnectDataException">The instant is outside the years 1 to 9999.</exception>
    public DateTimeOffset ToDateTimeOffset() =>
        Milliseconds >= DateTimeOffset.MinValue.ToUnixTimeMilliseconds() && Milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(Milliseconds)
            : throw new ConnectDataException("The timestamp is outside the years 1 to 9999.");
}
