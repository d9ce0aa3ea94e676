using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>Reads one text with a <see cref="SqlDatePattern"/>. A copy of the reader is a point to backtrack to.</summary>
internal ref partial struct SqlDateReader
{
    private ReadOnlySpan<char> rest;
    private TimeZoneInfo zone;
    private TimeZoneInfo? offset;
    private ValuesByLetter values;

    private readonly long? this[char letter] => values[letter - 'A'];

    public static DateTime Parse(ReadOnlySpan<SqlDateField> fields, string text, TimeZoneInfo zone, bool ignoresRest)
    {
        var reader = new SqlDateReader { rest = text, zone = zone };
        var index = 0;
        return reader.ReadSection(fields, ref index) && (ignoresRest || reader.rest.IsEmpty)
            ? SqlTimeZones.ToUtc(reader.ResolveDate() + reader.ResolveTime(), reader.offset ?? reader.zone)
            : throw new SqlValueException($"The text does not match the date pattern at position {text.Length - reader.rest.Length + 1}.");
    }

    /// <summary>Moves the index past the section's closing bracket, whether or not the text matches.</summary>
    private bool ReadSection(scoped ReadOnlySpan<SqlDateField> fields, scoped ref int index)
    {
        var matches = true;
        while (index < fields.Length && fields[index++] is not (']', 1) and var field)
        {
            if (field is ('[', 1))
            {
                var attempt = this;
                this = attempt.ReadSection(fields, ref index) && matches ? attempt : this;
            }
            else
            {
                matches = matches && Read(field, fields[index..]);
            }
        }

        return matches;
    }

    private bool Read(SqlDateField field, scoped ReadOnlySpan<SqlDateField> following) => field switch
    {
        { Count: 0 } => Skip([field.Letter]),
        { Names: { } names } => ReadName(field.Letter, names),
        { IsNumber: true } => ReadNumber(field, following),
        _ => ReadZone(isOffset: !field.IsIn("Vz")),
    };

    private bool Skip(scoped ReadOnlySpan<char> text)
    {
        var matches = !text.IsEmpty && rest.StartsWith(text, StringComparison.OrdinalIgnoreCase);
        rest = matches ? rest[text.Length..] : rest;
        return matches;
    }

    private bool ReadName(char letter, string[] names)
    {
        for (var value = 0; value < names.Length; value++)
        {
            if (Skip(names[value]))
            {
                return Store(letter, value);
            }
        }

        return false;
    }

    private bool ReadNumber(SqlDateField field, scoped ReadOnlySpan<SqlDateField> following)
    {
        // In a pattern such as Hmm, the adjacent fields get their digits first.
        var length = rest.IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end : rest.Length;
        for (var i = 0; i < following.Length && following[i].IsNumber; i++)
        {
            length -= following[i].Count;
        }

        length = Math.Min(length, field.MaxDigits);
        if (length < field.Count)
        {
            return false;
        }

        var value = long.Parse(rest[..length], CultureInfo.InvariantCulture);
        rest = rest[length..];
        return field.Letter == 'S'
            ? Store('n', value * (long)Math.Pow(10, 9 - length))
            : Store(field.Letter, field.IsTwoDigitYear ? 2000 + value : value);
    }

    private bool ReadZone(bool isOffset)
    {
        var matches = (isOffset ? OffsetText() : ZoneText()).EnumerateMatches(rest);
        if (!matches.MoveNext() || SqlTimeZones.TryFind(rest[..matches.Current.Length].ToString()) is not { } found)
        {
            return false;
        }

        (offset, zone) = isOffset ? (found, zone) : (offset, found);
        rest = rest[matches.Current.Length..];
        return true;
    }

    private bool Store(char letter, long value)
    {
        letter = letter switch { 'u' => 'y', 'L' => 'M', 'q' => 'Q', 'e' or 'c' => 'E', _ => letter };
        return (values[letter - 'A'] ??= value) == value;
    }

    private readonly DateTime ResolveDate()
    {
        var year = (int)(InRange('y', 1, 9999) ?? InRange('Y', 1, 9999) ?? 1970);
        var month = (int)(InRange('M', 1, 12) ?? (InRange('Q', 1, 4) * 3) - 2 ?? 1);
        var newYear = new DateTime(year, 1, 1);

        // Java's default resolver moves 30 February to the end of the month.
        var date = (this['d'], this['D'], this['w']) switch
        {
            (null, { } day, _) => newYear.AddDays(day - 1),
            (null, null, { } week) => newYear.AddDays(((week - 1) * 7) + (this['E'] ?? 1) - 1 - (int)newYear.DayOfWeek),
            _ => new DateTime(year, month, (int)Math.Min(InRange('d', 1, 31) ?? 1, DateTime.DaysInMonth(year, month))),
        };
        var isComplete = this['y'] is not null && (this['d'] ?? this['D']) is not null;
        foreach (var letter in isComplete ? "GyQMDEwW" : "GDw")
        {
            if (this[letter] is { } value && value != SqlDateField.ValueOf(letter, date))
            {
                throw new SqlValueException($"The value for the pattern letter {letter} contradicts the rest of the date.");
            }
        }

        return date;
    }

    private readonly TimeSpan ResolveTime()
    {
        const long NanosPerMs = 1_000_000, DayMs = TimeSpan.MillisecondsPerDay;
        if ((InRange('A', 0, DayMs - 1) ?? InRange('N', 0, (DayMs * NanosPerMs) - 1) / NanosPerMs) is { } ofDay)
        {
            return TimeSpan.FromMilliseconds(ofDay);
        }

        var milliseconds = InRange('n', 0, 999_999_999) / NanosPerMs ?? 0;
        var withinHour = TimeSpan.FromMinutes(InRange('m', 0, 59) ?? 0, InRange('s', 0, 59) ?? 0, milliseconds);
        var ofHalfDay = InRange('h', 0, 12) % 12 ?? InRange('K', 0, 11) ?? 0;
        var hour = InRange('H', 0, withinHour == default ? 24 : 23) ?? InRange('k', 0, 24) % 24 ?? ofHalfDay + (this['a'] * 12 ?? 0);
        return this['a'] is { } half && half != hour % 24 / 12
            ? throw new SqlValueException("The hour contradicts AM or PM. Use the pattern letter h for a 12-hour clock.")
            : TimeSpan.FromHours((int)hour) + withinHour;
    }

    private readonly long? InRange(char letter, long min, long max) => this[letter] < min || this[letter] > max
        ? throw new SqlValueException($"The value for the pattern letter {letter} must be between {min} and {max}.")
        : this[letter];

    [GeneratedRegex(@"\A(?:(?:GMT)?[+-][0-9]{1,2}(?::?[0-9]{2})?|GMT|Z)")]
    private static partial Regex OffsetText();

    [GeneratedRegex(@"\A(?:(?:UTC|GMT|UT)?[+-][0-9]{1,2}(?::?[0-9]{2})?|[A-Za-z]+(?:/[A-Za-z0-9_+-]+){0,2})")]
    private static partial Regex ZoneText();

    [InlineArray('z' - 'A' + 1)]
    private struct ValuesByLetter
    {
        public long? First;
    }
}
