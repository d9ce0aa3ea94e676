namespace ActorBroker.Connect.Data;

/// <summary>
/// Calendar arithmetic on days since 1970, for any year. Java's calendar is Julian before 15 October 1582 and has US
/// weeks. The ISO calendar is always Gregorian and has ISO 8601 weeks.
/// </summary>
internal readonly struct JavaCalendar(bool isIso)
{
    private const long FirstGregorianDay = -141_427;

    public static long FloorDiv(long value, long divisor) => (value / divisor) - (value % divisor < 0 ? 1 : 0);

    public static long FloorMod(long value, long divisor) => value - (FloorDiv(value, divisor) * divisor);

    /// <summary>Returns 0 for Sunday to 6 for Saturday.</summary>
    public static int Weekday(long days) => (int)FloorMod(days + 4, 7);

    /// <summary>Months and days beyond their ranges carry over.</summary>
    public long ToDays(long year, long month, long day)
    {
        // Years start in March here, which puts the leap day last.
        year += FloorDiv(month - 3, 12);
        var julian = (year * 365) + FloorDiv(year, 4) + (((153 * FloorMod(month - 3, 12)) + 2) / 5) + day - 719_471;
        var gregorian = julian + 2 - FloorDiv(year, 100) + FloorDiv(year, 400);
        return isIso || gregorian >= FirstGregorianDay ? gregorian : julian;
    }

    public (long Year, int Month, int Day) ToDate(long days)
    {
        var julian = days + 719_470;
        if (isIso || days >= FirstGregorianDay)
        {
            var centuries = FloorDiv((4 * (julian - 2)) + 3, 146_097);
            julian += centuries - FloorDiv(centuries, 4) - 2;
        }

        var year = FloorDiv((4 * julian) + 3, 1461);
        var dayOfYear = (int)(julian - FloorDiv(1461 * year, 4));
        var month = ((5 * dayOfYear) + 2) / 153;
        return (month < 10 ? year : year + 1, ((month + 2) % 12) + 1, dayOfYear - (((153 * month) + 2) / 5) + 1);
    }

    public (long Year, long Week) ToWeek(long days)
    {
        // An ISO week belongs to the year of its Thursday, and a US week to the year of its Saturday.
        var decidingDay = isIso ? days - Weekday(days - 1) + 3 : days - Weekday(days) + 6;
        var year = ToDate(decidingDay).Year;
        return (year, ((decidingDay - ToDays(year, 1, 1)) / 7) + 1);
    }
}
