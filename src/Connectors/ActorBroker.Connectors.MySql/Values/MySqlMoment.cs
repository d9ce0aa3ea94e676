using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connectors.MySql.Binlog;
using static ActorBroker.Connect.Data.Debezium.EpochMicros;
using static ActorBroker.Connectors.MySql.Wire.PacketCursor;

namespace ActorBroker.Connectors.MySql.Values;

/// <summary>Reads dates as microseconds since 1970, and times as microseconds. A date with a zero month or day is null.</summary>
internal static class MySqlMoment
{
    private const int EpochDayNumber = 719_162;

    public static long? ParseDateTime(ReadOnlySpan<byte> text)
    {
        Span<long> parts = stackalloc long[6];
        var micros = Split(text, parts, out var count);
        return count == 1 ? FromDigits(parts[0] < 100_000_000 ? parts[0] * 1_000_000 : parts[0]) + micros
            : Combine(parts[0], parts[1], parts[2]) + Clock(parts[3], parts[4], parts[5]) + micros;
    }

    public static long ParseTime(ReadOnlySpan<byte> text)
    {
        Span<long> parts = stackalloc long[3];
        var micros = Split(text, parts, out var count);
        micros += count == 1 ? ClockOfDigits(parts[0]) : Clock(parts[0], parts[1], parts[2]);
        return text is [(byte)'-', ..] ? -micros : micros;
    }

    public static long? ReadDateTime(StoredType type, ReadOnlySpan<byte> stored)
    {
        switch (type)
        {
            case StoredType.Date:
                var date = (long)LittleEndian(stored);
                return Combine(date >> 9, (date >> 5) & 15, date & 31);
            case StoredType.DateTime:
                return FromPacked((long)BigEndian(stored[..5]) - 0x80_0000_0000) + Fraction(stored[5..]);
            case StoredType.OldDateTime:
                return FromDigits((long)LittleEndian(stored));
            default:
                var seconds = type == StoredType.OldTimestamp ? LittleEndian(stored) : BigEndian(stored[..4]);
                return ((long)seconds * Second) + Fraction(stored[4..]) is not 0 and var micros ? micros : null;
        }
    }

    public static long ReadTime(StoredType type, ReadOnlySpan<byte> stored)
    {
        if (type == StoredType.OldTime)
        {
            var digits = (int)(LittleEndian(stored) << 8) >> 8;
            return Math.Sign(digits) * ClockOfDigits(Math.Abs(digits));
        }

        // The clock and the fraction are one signed number with an offset.
        var (fractionBytes, value) = (stored.Length - 3, (long)BigEndian(stored) - (1L << ((8 * stored.Length) - 1)));
        var (clock, fraction) = Math.DivRem(Math.Abs(value), 1L << (8 * fractionBytes));
        return Math.Sign(value) * (ClockOfPacked(clock) + (fraction * UnitOf(fractionBytes)));
    }

    /// <summary>Reads the bit fields of a DATETIME without its fraction.</summary>
    public static long? FromPacked(long packed) =>
        Combine((packed >> 22) / 13, (packed >> 22) % 13, (packed >> 17) & 31) + ClockOfPacked(packed & 0x1FFFF);

    /// <param name="digits">The digits of the fraction; null for as many as it needs.</param>
    public static string Format(long micros, int? digits, string suffix = "Z")
    {
        var days = FloorDivide(micros, Day);
        var isYearZero = days < -EpochDayNumber;
        var time = DateTime.UnixEpoch.AddTicks((micros + (isYearZero ? Cycle : 0)) * TimeSpan.TicksPerMicrosecond);
        Span<char> text = stackalloc char[32];
        time.TryFormat(text, out _, "O", CultureInfo.InvariantCulture);
        text[1] = isYearZero ? '0' : text[1];
        var fraction = digits is { } fixedDigits ? text.Slice(19, fixedDigits + 1) : text.Slice(19, 7).TrimEnd('0');
        return string.Concat(text[..19], fraction.Length > 1 ? fraction : [], suffix);
    }

    private static long UnitOf(int fractionBytes) => fractionBytes switch { 1 => 10_000, 2 => 100, _ => 1 };

    private static long Fraction(ReadOnlySpan<byte> stored) => (long)BigEndian(stored) * UnitOf(stored.Length);

    private static long Clock(long hours, long minutes, long seconds) => ((hours * 3600) + (minutes * 60) + seconds) * Second;

    private static long ClockOfPacked(long packed) => Clock(packed >> 12, (packed >> 6) & 63, packed & 63);

    private static long ClockOfDigits(long digits) => Clock(digits / 10_000, digits / 100 % 100, digits % 100);

    private static long? FromDigits(long digits) =>
        Combine(digits / 10_000_000_000, digits / 100_000_000 % 100, digits / 1_000_000 % 100) + ClockOfDigits(digits % 1_000_000);

    private static long? Combine(long year, long month, long day)
    {
        if (month == 0 || day == 0)
        {
            return null;
        }

        // The calendar repeats after 400 years, and .NET has no year 0.
        var shifted = year == 0 ? 400 : (int)year;
        if (year is < 0 or > 9999 || month is < 0 or > 12 || day < 0 || day > DateTime.DaysInMonth(shifted, (int)month))
        {
            throw new ConnectDataException("The date does not exist in the calendar.");
        }

        return ((new DateOnly(shifted, (int)month, (int)day).DayNumber - EpochDayNumber) * Day) - (year == 0 ? Cycle : 0);
    }

    /// <summary>Reads the groups of digits, and returns the fraction.</summary>
    private static long Split(ReadOnlySpan<byte> text, Span<long> parts, out int count)
    {
        var (micros, unit, isInNumber) = (0L, 0L, false);
        parts.Clear();
        count = 0;
        foreach (var letter in text)
        {
            var digit = letter - '0';
            if (digit is < 0 or > 9)
            {
                (unit, isInNumber) = (letter == '.' && (count == 1 || count == parts.Length) ? Second : 0, false);
            }
            else if (unit > 0)
            {
                micros += digit * (unit / 10);
                unit = Math.Max(1, unit / 10);
            }
            else if ((count += isInNumber ? 0 : 1) <= parts.Length)
            {
                (parts[count - 1], isInNumber) = (checked((parts[count - 1] * 10) + digit), true);
            }
        }

        return count > 0 ? micros : throw new ConnectDataException("The text is not a date or a time.");
    }
}
