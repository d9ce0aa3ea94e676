using System.Globalization;

namespace ActorBroker.Connectors.Postgres.Types;

/// <summary>A date and time in PostgreSQL's range, which exceeds that of <see cref="DateTime"/>.</summary>
/// <param name="Days">The days since 1970.</param>
/// <param name="Micros">The microseconds since midnight.</param>
internal readonly record struct PgMoment(long Days, long Micros)
{
    // The Gregorian calendar repeats every 400 years, so any year can be shifted into DateOnly's range.
    private const int CycleYears = 400;
    private const int CycleDays = 146_097;
    private const int EpochDayNumber = 719_162;

    // The instants with which the JDBC driver, and therefore Debezium, represents the infinities.
    private static readonly PgMoment Latest = new(106_751_991_166, 23 * TimeSpan.MicrosecondsPerHour);
    private static readonly PgMoment Earliest = new(-106_751_991_168, 23 * TimeSpan.MicrosecondsPerHour);

    public long Milliseconds => unchecked((Days * TimeSpan.MillisecondsPerDay) + (Micros / 1000));

    /// <summary>Parses a date or timestamp in the ISO style. Sessions use UTC, so an offset is always zero.</summary>
    public static PgMoment Parse(ReadOnlySpan<char> text)
    {
        if (text is "infinity" or "-infinity")
        {
            return text[0] == '-' ? Earliest : Latest;
        }

        var dash = text.IndexOf('-');
        var year = Number(text[..dash]);
        if (text.EndsWith(" BC"))
        {
            year = 1 - year;
            text = text[..^3];
        }

        var cycles = (year / CycleYears) - 1;
        var date = new DateOnly(year - (cycles * CycleYears), Number(text.Slice(dash + 1, 2)), Number(text.Slice(dash + 4, 2)));
        var time = text[(dash + 6)..].TrimStart();
        return new(date.DayNumber - EpochDayNumber + ((long)cycles * CycleDays), time.IsEmpty ? 0 : ParseTime(time));
    }

    /// <summary>Returns the microseconds since midnight of <c>HH[:MM[:SS[.ffffff]]]</c>, in UTC if an offset follows.</summary>
    public static long ParseTime(ReadOnlySpan<char> text)
    {
        if (text.IndexOfAny('+', '-') is > 0 and var sign)
        {
            var local = ParseTime(text[..sign]);
            var offset = ParseTime(text[(sign + 1)..]) * (text[sign] == '-' ? -1 : 1);
            return offset == 0 ? local : (local - offset + TimeSpan.MicrosecondsPerDay) % TimeSpan.MicrosecondsPerDay;
        }

        long total = 0;
        for (var index = 0; index < 9; index += 3)
        {
            total = (total * 60) + (index < text.Length ? Number(text.Slice(index, 2)) : 0);
        }

        for (var index = 9; index < 15; index++)
        {
            total = (total * 10) + (index < text.Length ? text[index] - '0' : 0);
        }

        return total;
    }

    /// <summary>Formats a time of day with at least <paramref name="minDigits"/> fractional digits.</summary>
    public static string FormatTime(long micros, int minDigits = 0)
    {
        var (seconds, fraction) = Math.DivRem(micros, TimeSpan.MicrosecondsPerSecond);
        var digits = $"{fraction:D6}".TrimEnd('0').PadRight(minDigits, '0');
        return $"{seconds / 3600:D2}:{seconds / 60 % 60:D2}:{seconds % 60:D2}{(digits.Length > 0 ? "." : "")}{digits}Z";
    }

    public static string FormatDate(long days)
    {
        var (cycles, rest) = Math.DivRem(days, CycleDays);
        var (shiftedYear, month, day) = DateOnly.FromDayNumber((int)rest + EpochDayNumber);
        var year = shiftedYear + (cycles * CycleYears);
        return string.Create(CultureInfo.InvariantCulture, $"{(year > 9999 ? "+" : "")}{year:D4}-{month:D2}-{day:D2}");
    }

    public string Format(int minDigits = 0) => $"{FormatDate(Days)}T{FormatTime(Micros, minDigits)}";

    /// <exception cref="OverflowException">The instant is finite and too far from 1970.</exception>
    public long ToEpoch(int unitsPerMicrosecond) => this == Latest ? long.MaxValue
        : this == Earliest ? long.MinValue
        : checked(((Days * TimeSpan.MicrosecondsPerDay) + Micros) * unitsPerMicrosecond);

    private static int Number(ReadOnlySpan<char> digits) => int.Parse(digits, NumberStyles.None, CultureInfo.InvariantCulture);
}
