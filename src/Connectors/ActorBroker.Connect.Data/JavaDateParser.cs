using System.Globalization;

namespace ActorBroker.Connect.Data;

/// <summary>Parses one date as a lenient SimpleDateFormat does: fields overflow, and the later of two conflicting fields wins.</summary>
internal ref struct JavaDateParser(ReadOnlySpan<char> text, Span<(long Value, int Order)> storage, bool hasFractions = false)
{
    public const int Letters = 'z' - 'A' + 1;

    private static readonly string[] Months = DateTimeFormatInfo.InvariantInfo.MonthNames[..12];
    private static readonly string[] Weekdays = DateTimeFormatInfo.InvariantInfo.DayNames;
    private static readonly (string Name, double Hours)[] Zones =
    [
        ("UTC", 0), ("Coordinated Universal Time", 0), ("Greenwich Mean Time", 0), ("WET", 0), ("WEST", 1), ("BST", 1), ("CET", 1),
        ("CEST", 2), ("EET", 2), ("EEST", 3), ("MSK", 3), ("SAST", 2), ("SGT", 8), ("HKT", 8), ("JST", 9), ("KST", 9), ("AWST", 8),
        ("ACST", 9.5), ("AEST", 10), ("AEDT", 11), ("NZST", 12), ("NZDT", 13), ("BRT", -3), ("AST", -4), ("ADT", -3), ("EST", -5),
        ("EDT", -4), ("CST", -6), ("CDT", -5), ("MST", -7), ("MDT", -6), ("PST", -8), ("PDT", -7), ("AKST", -9), ("AKDT", -8), ("HST", -10),
    ];

    private readonly Span<(long Value, int Order)> fields = storage;
    private ReadOnlySpan<char> rest = text;
    private int fieldsRead;
    private DateTimeOffset? centuryStart;

    public bool TryParse(ReadOnlySpan<JavaDateToken> tokens, out long milliseconds)
    {
        milliseconds = 0;
        for (var i = 0; i < tokens.Length; i++)
        {
            if (!(tokens[i].Count == 0 ? Skip(tokens[i].Letter) : ReadField(tokens[i], i + 1 < tokens.Length && tokens[i + 1].IsNumber)))
            {
                return false;
            }
        }

        var year = Get(Order('Y') > Order('y') ? 'Y' : 'y', 1970);
        milliseconds = Resolve(Get('G', 1) == 0 ? 1 - year : year);
        if (year == centuryStart?.Year && milliseconds < centuryStart.Value.ToUnixTimeMilliseconds())
        {
            milliseconds = Resolve(year + 100);
        }

        return !tokens.IsEmpty;
    }

    private readonly int Order(char letter) => fields[letter - 'A'].Order;

    private readonly long Get(char letter, long fallback = 0) => Order(letter) > 0 ? fields[letter - 'A'].Value : fallback;

    private bool Set(char letter, long? value)
    {
        fields[letter - 'A'] = (value ?? 0, ++fieldsRead);
        return value is not null;
    }

    private bool ReadField(JavaDateToken token, bool isFixedWidth)
    {
        var length = rest.Length;
        rest = rest.TrimStart(" \t");
        if (!token.IsNumber)
        {
            return token.Letter switch
            {
                'G' => Set('G', ReadName(["BC", "AD"])),
                'a' => Set('a', ReadName(["AM", "PM"])),
                'E' => Set('E', ReadName(Weekdays)),
                'M' or 'L' => Set('M', ReadName(Months) + 1),
                'X' => Set('Z', Skip('Z') ? 0 : ReadOffset(hourDigits: 2, hasMinutes: token.Count > 1, hasColon: token.Count == 3)),
                _ => Set('Z', ReadZone()),
            };
        }

        var start = rest.Length;
        var sign = Skip('-') ? -1 : 1;
        var number = sign * ReadDigits(1, isFixedWidth ? token.Count - (length - rest.Length) : int.MaxValue);
        if (token is { Letter: 'y' or 'Y', Count: <= 2 } && sign > 0 && start - rest.Length == 2)
        {
            // A two-digit year is in the century that started 80 years ago.
            centuryStart = TimeProvider.System.GetUtcNow().AddYears(-80);
            number = centuryStart.Value.Year + JavaCalendar.FloorMod(number.GetValueOrDefault() - centuryStart.Value.Year, 100);
        }

        return token.Letter switch
        {
            'L' => Set('M', number),
            'k' => Set('H', number == 24 ? 0 : number),
            'h' => Set('K', number == 12 ? 0 : number),
            'S' when hasFractions => Set('S', number * 1000 / (long)Math.Pow(10, Math.Min(start - rest.Length, 18))),
            'u' => Set('E', number % 7),
            _ => Set(token.Letter, number),
        };
    }

    private long? ReadDigits(int min, int max)
    {
        var (number, length) = (0, 0);
        while (length < max && length < rest.Length && char.IsAsciiDigit(rest[length]))
        {
            number = (number * 10) + rest[length++] - '0';
        }

        rest = rest[length..];
        return length >= min ? number : null;
    }

    private long? ReadName(scoped ReadOnlySpan<string> names)
    {
        for (var i = 0; i < names.Length; i++)
        {
            if (Skip(names[i]) || (names[i].Length > 3 && Skip(names[i].AsSpan(0, 3))))
            {
                return i;
            }
        }

        return null;
    }

    private long? ReadZone()
    {
        if (Skip("GMT"))
        {
            return rest is ['+' or '-', ..] ? ReadOffset(hourDigits: 1, hasMinutes: true, hasColon: true) : 0;
        }

        foreach (var (name, hours) in Zones)
        {
            if (Skip(name))
            {
                return (long)(hours * 60);
            }
        }

        return ReadOffset(hourDigits: 2, hasMinutes: true, hasColon: false);
    }

    private long? ReadOffset(int hourDigits, bool hasMinutes, bool hasColon)
    {
        int? sign = Skip('+') ? 1 : Skip('-') ? -1 : null;
        var hours = ReadDigits(hourDigits, 2);
        var minutes = !hasMinutes ? 0 : hasColon && !Skip(':') ? null : ReadDigits(2, 2);
        return hours < 24 && minutes < 60 ? sign * ((hours * 60) + minutes) : null;
    }

    private bool Skip(char literal) => rest.StartsWith(literal) && Advance(1);

    private bool Skip(ReadOnlySpan<char> name) => rest.StartsWith(name, StringComparison.OrdinalIgnoreCase) && Advance(name.Length);

    private bool Advance(int length)
    {
        rest = rest[length..];
        return true;
    }

    /// <summary>Returns the order of two fields that count only together.</summary>
    private readonly int Order(char first, char second) =>
        Order(first) > 0 && Order(second) > 0 ? Math.Max(Order(first), Order(second)) : 0;

    private readonly long Resolve(long year)
    {
        var hour = Order('H') > Order('K', 'a') ? Get('H') : Get('K') + (12 * Get('a'));
        var minutes = (((ResolveDay(year) * 24) + hour) * 60) + Get('m') - Get('Z');
        return (((minutes * 60) + Get('s')) * 1000) + Get('S');
    }

    private readonly long ResolveDay(long year)
    {
        var calendar = new JavaCalendar(isIso: false);
        var (january, month) = (calendar.ToDays(year, 1, 1), calendar.ToDays(year, Get('M', 1), 1));
        return (Order('Y') > Order('y') ? 'w' : DecidingDayField()) switch
        {
            'D' => january + Get('D') - 1,
            'w' => january - JavaCalendar.Weekday(january) + (7 * (Get('w', 1) - 1)) + Get('E'),
            'W' => month - JavaCalendar.Weekday(month) + (7 * (Get('W') - 1)) + Get('E'),
            'F' or 'E' => month + JavaCalendar.FloorMod(Get('E') - JavaCalendar.Weekday(month), 7) + (7 * (Get('F', 1) - 1)),
            _ => calendar.ToDays(year, Get('M', 1), Get('d', 1)),
        };
    }

    private readonly char DecidingDayField()
    {
        var (best, bestRank) = ('d', 0);
        foreach (var letter in "dDwWFE")
        {
            // Fields that identify a day outrank a week without a weekday, or a weekday without a week.
            var complete = letter switch { 'd' or 'D' => Order(letter), 'E' => 0, _ => Order(letter, 'E') };
            var rank = complete > 0 ? fieldsRead + complete : Order(letter);
            (best, bestRank) = rank > bestRank ? (letter, rank) : (best, bestRank);
        }

        return best;
    }
}
