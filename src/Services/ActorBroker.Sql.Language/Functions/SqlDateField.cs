using System.Globalization;
using ActorBroker.Connect.Data;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>A repeated letter or a bracket of a <see cref="SqlDatePattern"/>, or a literal character if the count is 0.</summary>
internal readonly record struct SqlDateField(char Letter, int Count)
{
    public const string DateLetters = "GuyDMLdQqYwWEecF";
    public const string TimeLetters = "ahKkHmsSAnN";
    public const string ZoneLetters = "VzOXxZ";

    private static readonly string[] Eras = ["BC", "AD"];
    private static readonly string[] HalfDays = ["AM", "PM"];
    private static readonly string[] Quarters = ["", "1st quarter", "2nd quarter", "3rd quarter", "4th quarter"];
    private static readonly string[] ShortQuarters = ["", "Q1", "Q2", "Q3", "Q4"];
    private static readonly string[] Months = ["", .. DateTimeFormatInfo.InvariantInfo.MonthNames];
    private static readonly string[] ShortMonths = ["", .. DateTimeFormatInfo.InvariantInfo.AbbreviatedMonthNames];
    private static readonly string[] Days = ["", .. DateTimeFormatInfo.InvariantInfo.DayNames];
    private static readonly string[] ShortDays = ["", .. DateTimeFormatInfo.InvariantInfo.AbbreviatedDayNames];

    /// <summary>Gets the text for each value, or null if the field is not written as a word.</summary>
    public string[]? Names => (Letter, Count) switch
    {
        (_, 0) => null,
        ('G', _) => Eras,
        ('a', _) => HalfDays,
        ('Q' or 'q', >= 3) => Count == 4 ? Quarters : ShortQuarters,
        ('M' or 'L', >= 3) => Count == 4 ? Months : ShortMonths,
        ('E', _) or ('e' or 'c', >= 3) => Count == 4 ? Days : ShortDays,
        _ => null,
    };

    public bool IsNumber => (IsIn(DateLetters) || IsIn(TimeLetters)) && Names is null;

    public bool IsTwoDigitYear => Count == 2 && IsIn("uyY");

    /// <summary>Gets the most digits that the field reads. The count is the fewest.</summary>
    public int MaxDigits => Math.Max(Count, Letter switch
    {
        'u' or 'y' or 'Y' when Count != 2 => 4,
        'D' => 3,
        'S' => 1,
        'A' or 'n' or 'N' => 14,
        _ => 2,
    });

    public bool IsValid => Count <= Letter switch
    {
        'a' or 'W' or 'F' => 1,
        'd' or 'w' or 'h' or 'K' or 'k' or 'H' or 'm' or 's' or 'V' => 2,
        'D' or 'G' => 3,
        'M' or 'L' or 'Q' or 'q' or 'E' or 'e' or 'c' or 'z' or 'O' => 4,
        'X' or 'x' or 'Z' => 5,
        'u' or 'y' or 'Y' or 'S' => 9,
        'A' or 'n' or 'N' => 14,
        _ => 0,
    };

    public bool IsIn(string letters) => Count > 0 && letters.Contains(Letter);

    /// <summary>Returns the value of a date or time field. Weeks start on Sunday, as in US English.</summary>
    public static long ValueOf(char letter, DateTime time) => letter switch
    {
        'G' => 1,
        'u' or 'y' => time.Year,
        'Y' => Week(time).Year,
        'w' => Week(time).Week,
        'Q' or 'q' => (time.Month + 2) / 3,
        'M' or 'L' => time.Month,
        'D' => time.DayOfYear,
        'd' => time.Day,
        'W' => ((time.Day + 5 - (int)time.DayOfWeek) / 7) + 1,
        'F' => (time.Day + 6) / 7,
        'E' or 'e' or 'c' => (int)time.DayOfWeek + 1,
        'a' => time.Hour / 12,
        'h' => ((time.Hour + 11) % 12) + 1,
        'K' => time.Hour % 12,
        'k' => ((time.Hour + 23) % 24) + 1,
        'H' => time.Hour,
        'm' => time.Minute,
        's' => time.Second,
        'A' => time.TimeOfDay.Ticks / TimeSpan.TicksPerMillisecond,
        'N' => time.TimeOfDay.Ticks * TimeSpan.NanosecondsPerTick,
        _ => time.Millisecond * 1_000_000L,
    };

    private static (long Year, long Week) Week(DateTime time) =>
        new JavaCalendar(isIso: false).ToWeek((time.Date - DateTime.UnixEpoch).Days);
}
