using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Data.Debezium;

/// <summary>
/// Arithmetic on microseconds since 1970, and their ISO 8601 text. It covers PostgreSQL's years, which exceed <see cref="DateTime"/>'s.
/// The extremes of <see cref="long"/> mean infinity.
/// </summary>
internal static partial class EpochMicros
{
    public const long Second = 1_000_000;
    public const long Day = 86_400 * Second;

    /// <summary>The 400 years after which the Gregorian calendar repeats.</summary>
    public const long Cycle = 146_097 * Day;

    public const string SqlTimePattern = " HH:mm:ss.FFFFFF";

    private const int DateLength = 10;
    private const string RoundTripShape = "0000-00-00T00:00:00.0000000Z";

    public static bool IsInfinite(long micros) => micros is long.MaxValue or long.MinValue;

    public static long FloorDivide(long value, long unit) => (value / unit) - (value % unit < 0 ? 1 : 0);

    /// <summary>Multiplies, and turns an overflow into infinity.</summary>
    public static long Multiply(long value, long unit) => long.CreateSaturating((Int128)value * unit);

    public static long From(DateTime time) => (time - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    public static bool FitsDateTime(long micros) => micros >= From(DateTime.MinValue) && micros <= From(DateTime.MaxValue);

    /// <summary>Returns the time in UTC. It must satisfy <see cref="FitsDateTime"/>.</summary>
    public static DateTime ToDateTime(long micros) => DateTime.UnixEpoch.AddTicks(micros * TimeSpan.TicksPerMicrosecond);

    /// <summary>Formats a date, followed by its time in a custom format.</summary>
    public static string ToDateText(long micros, string timePattern)
    {
        if (IsInfinite(micros))
        {
            return micros > 0 ? "infinity" : "-infinity";
        }

        // The round-trip format is much faster than a custom one.
        if (timePattern is "" or SqlTimePattern && FitsDateTime(micros))
        {
            Span<char> text = stackalloc char[RoundTripShape.Length];
            ToDateTime(micros).TryFormat(text, out _, "O", CultureInfo.InvariantCulture);
            text[DateLength] = ' ';
            return new(timePattern is "" ? text[..DateLength] : text[..^1].TrimEnd('0').TrimEnd('.'));
        }

        var time = ToDateTime(micros % Cycle);
        var year = time.Year + (micros / Cycle * 400);
        var rest = time.ToString("-MM-dd" + timePattern, CultureInfo.InvariantCulture);
        return year > 0 ? $"{year:D4}{rest}" : $"{1 - year:D4}{rest} BC";
    }

    /// <summary>Formats a time of day or a duration. The hours can be negative or exceed 23.</summary>
    public static string ToTimeText(long micros)
    {
        var (hours, rest) = Math.DivRem(Math.Abs(micros), 3600 * Second);
        return string.Create(
            CultureInfo.InvariantCulture, $"{(micros < 0 ? "-" : "")}{hours:D2}:{ToDateTime(rest):mm:ss.FFFFFF}");
    }

    /// <summary>Parses an ISO date or timestamp. The result is in UTC if the text has an offset, and local otherwise.</summary>
    public static bool TryParse(string text, out long micros, out bool hasOffset)
    {
        // The round-trip format has a fast parser, and CDC's instants differ from it only in the length of their fraction.
        if (text is [.., 'Z'] && text.Length is 20 or (> 21 and < 28))
        {
            Span<char> padded = stackalloc char[RoundTripShape.Length];
            RoundTripShape.CopyTo(padded);
            text.AsSpan(..^1).CopyTo(padded);
            if (DateTimeOffset.TryParseExact(padded, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out var instant))
            {
                micros = From(instant.UtcDateTime);
                hasOffset = true;
                return true;
            }
        }

        (micros, hasOffset) = (text == "infinity" ? long.MaxValue : long.MinValue, false);
        if (IsoTimestamp().Match(text) is not { Success: true, Groups: var parts })
        {
            return text is "infinity" or "-infinity";
        }

        var year = int.Parse(parts[1].ValueSpan, CultureInfo.InvariantCulture);
        var (cycles, yearOfCycle) = Math.DivRem((parts[4].Success ? 1 - year : year) - 2000, 400);
        var shifted = $"{2000 + yearOfCycle}{parts[2].ValueSpan}{parts[3].ValueSpan}";
        var parsed = DateTimeOffset.TryParse(shifted, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time);
        (micros, hasOffset) = (long.CreateSaturating(From(time.UtcDateTime) + ((Int128)cycles * Cycle)), parts[3].Success);
        return parsed;
    }

    /// <summary>Parses a time of day. With an offset other than zero, the result is the time of day in UTC.</summary>
    public static bool TryParseTime(string text, out long micros)
    {
        micros = 0;
        if (IsoTime().Match(text) is not { Success: true, Groups: var parts })
        {
            return false;
        }

        var offset = ((Number(6) * 3600) + (Number(7) * 60)) * (parts[5].Value == "-" ? -Second : Second);
        var fraction = int.Parse(parts[4].Value.PadRight(6, '0'), CultureInfo.InvariantCulture);
        micros = (((Number(1) * 3600) + (Number(2) * 60) + Number(3)) * Second) + fraction;
        micros = offset == 0 ? micros : (micros - offset + Day) % Day;
        return true;

        long Number(int group) => parts[group].Success ? long.Parse(parts[group].ValueSpan, CultureInfo.InvariantCulture) : 0;
    }

    // Nine digits hold the years with which Debezium's text writes the infinities.
    [GeneratedRegex(@"^([+-]?[0-9]{4,9})(-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d{1,6})?)?)?)\d{0,3}(Z|[+-]\d\d(?::?\d\d)?)?( BC)?\z")]
    private static partial Regex IsoTimestamp();

    [GeneratedRegex(@"^([0-9]{2,3}):([0-5][0-9])(?::([0-5][0-9])(?:\.([0-9]{1,6})[0-9]{0,3})?)?(?:Z|([+-])([01][0-9]):?([0-5][0-9])?)?\z")]
    private static partial Regex IsoTime();
}
