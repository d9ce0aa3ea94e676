using System.Globalization;
using System.Text;

namespace ActorBroker.Connect.Data;

/// <summary>A repeated pattern letter, or a literal character if the count is 0.</summary>
internal readonly record struct JavaDateToken(char Letter, int Count)
{
    public bool IsNumber => Count > 0 && (Letter is 'M' or 'L' ? Count < 3 : Letter is not ('G' or 'E' or 'a' or 'z' or 'Z' or 'X'));
}

/// <summary>A pattern of Java's SimpleDateFormat, or for formatting also of Joda-Time, in US English. Thread-safe.</summary>
internal sealed class JavaDateFormat
{
    private static readonly DateTimeFormatInfo Names = DateTimeFormatInfo.InvariantInfo;

    private readonly JavaDateToken[] tokens;
    private readonly TimeZoneInfo? zone;
    private readonly bool joda;

    /// <param name="zone">The zone for formatting. The default is UTC.</param>
    /// <exception cref="ArgumentException">The pattern is invalid.</exception>
    public JavaDateFormat(string pattern, TimeZoneInfo? zone = null, bool joda = false)
    {
        tokens = [.. Tokenize(pattern, joda ? "GCYxweEyDMdaKhHkmsSzZ" : "GyYMLwWDdFEuaHkKhmsSzZX")];
        (this.zone, this.joda) = (zone?.Id is "UTC" or "Etc/UTC" ? null : zone, joda);
    }

    /// <summary>Gets whether S is a decimal fraction of a second, rather than a number of milliseconds.</summary>
    private bool HasFractions { get; init; }

    /// <summary>Reads the letters that java.time's DateTimeFormatter defines differently: u is the year, and S a fraction.</summary>
    /// <exception cref="ArgumentException">The pattern is invalid.</exception>
    public static JavaDateFormat OfDateTimeFormatter(string pattern) =>
        new(string.Join('\'', pattern.Split('\'').Select(static (part, i) => i % 2 == 0 ? part.Replace('u', 'y') : part)))
        {
            HasFractions = true,
        };

    /// <summary>Parses leniently, and ignores what follows the date. A date without a zone is in UTC.</summary>
    /// <exception cref="ConnectDataException">The text does not match.</exception>
    public long Parse(string text) =>
        TryParse(text, out var milliseconds) ? milliseconds : throw new ConnectDataException("The text does not match the date format.");

    public bool TryParse(ReadOnlySpan<char> text, out long milliseconds) =>
        new JavaDateParser(text, stackalloc (long, int)[JavaDateParser.Letters], HasFractions).TryParse(tokens, out milliseconds);

    public string Format(long milliseconds)
    {
        var offset = zone?.GetUtcOffset(new ConnectInstant(milliseconds).ToDateTimeOffset()) ?? default;
        milliseconds += (long)offset.TotalMilliseconds;
        var days = JavaCalendar.FloorDiv(milliseconds, ConnectInstant.DayMs);
        var time = (int)JavaCalendar.FloorMod(milliseconds, ConnectInstant.DayMs);
        var date = new JavaCalendar(joda).ToDate(days);
        var text = new StringBuilder(32);
        foreach (var (letter, count) in tokens)
        {
            _ = letter switch
            {
                _ when count == 0 => text.Append(letter),
                'G' => text.Append(date.Year > 0 ? "AD" : "BC"),
                'a' => text.Append(time < ConnectInstant.DayMs / 2 ? "AM" : "PM"),
                'M' or 'L' when count >= 3 => AppendName(text, Names.GetMonthName(date.Month), count),
                'E' => AppendName(text, Names.GetDayName((DayOfWeek)JavaCalendar.Weekday(days)), count),
                'z' or 'Z' or 'X' => text.Append(FormatZone(letter, count, offset)),
                'S' when joda || HasFractions => text.Append((time % 1000).ToString("D3", Names).PadRight(count, '0'), 0, count),
                'y' or 'Y' or 'x' when count == 2 => AppendNumber(text, Number(letter, days, date, time) % 100, count),
                _ => AppendNumber(text, Number(letter, days, date, time), count),
            };
        }

        return text.ToString();
    }

    private static IEnumerable<JavaDateToken> Tokenize(string pattern, string letters)
    {
        var isQuoted = false;
        for (var i = 0; i < pattern.Length; i++)
        {
            var letter = pattern[i];
            if (letter == '\'' && !pattern.AsSpan(i).StartsWith("''"))
            {
                isQuoted = !isQuoted;
            }
            else if (isQuoted || !char.IsAsciiLetter(letter))
            {
                i += letter == '\'' ? 1 : 0;
                yield return new(letter, 0);
            }
            else
            {
                var count = pattern.Length - i - pattern.AsSpan(i).TrimStart(letter).Length;
                i += count - 1;
                yield return letters.Contains(letter) && (letter != 'X' || count <= 3)
                    ? new(letter, count)
                    : throw new ArgumentException($"'{new string(letter, count)}' is not a date field. Put literal text in single quotes.");
            }
        }

        if (isQuoted)
        {
            throw new ArgumentException("The date format has an unclosed quote.");
        }
    }

    private static StringBuilder AppendName(StringBuilder text, string name, int count) =>
        text.Append(name, 0, count > 3 ? name.Length : 3);

    private static StringBuilder AppendNumber(StringBuilder text, long number, int width)
    {
        Span<char> digits = stackalloc char[20];
        Math.Abs(number).TryFormat(digits, out var length, provider: CultureInfo.InvariantCulture);
        return text.Append(number < 0 ? "-" : "").Append('0', Math.Max(0, width - length)).Append(digits[..length]);
    }

    private long Number(char letter, long days, (long Year, int Month, int Day) date, int time) => letter switch
    {
        'x' or 'Y' when letter == 'x' || !joda => new JavaCalendar(joda).ToWeek(days).Year,
        'y' or 'Y' => date.Year > 0 ? date.Year : 1 - date.Year,
        'C' => date.Year / 100,
        'M' or 'L' => date.Month,
        'd' => date.Day,
        'D' => days - new JavaCalendar(joda).ToDays(date.Year, 1, 0),
        'w' => new JavaCalendar(joda).ToWeek(days).Week,
        'W' => ((date.Day + 5 - JavaCalendar.Weekday(days)) / 7) + 1,
        'F' => (date.Day + 6) / 7,
        'u' or 'e' => JavaCalendar.Weekday(days - 1) + 1,
        'H' => time / 3_600_000,
        'k' => (((time / 3_600_000) + 23) % 24) + 1,
        'K' => time / 3_600_000 % 12,
        'h' => (((time / 3_600_000) + 11) % 12) + 1,
        'm' => time / 60_000 % 60,
        's' => time / 1000 % 60,
        _ => time % 1000,
    };

    private string FormatZone(char letter, int count, TimeSpan offset)
    {
        return (letter, count) switch
        {
            ('z', _) when zone is null => count > 3 ? "Coordinated Universal Time" : "UTC",
            ('z', _) => offset == zone!.BaseUtcOffset ? zone.StandardName : zone.DaylightName,
            ('Z', >= 3) when joda => zone?.Id ?? "UTC",
            ('Z', 2) when joda => Signed(@"hh\:mm"),
            ('X', _) when offset == default => "Z",
            ('X', 1) => Signed("hh"),
            ('X', 3) => Signed(@"hh\:mm"),
            _ => Signed("hhmm"),
        };

        string Signed(string format) => (offset.Ticks < 0 ? "-" : "+") + offset.ToString(format, Names);
    }
}
