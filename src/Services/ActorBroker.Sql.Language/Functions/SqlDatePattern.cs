using System.Globalization;
using System.Text;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>A pattern of Java's DateTimeFormatter in US English. Thread-safe. Failures throw <see cref="SqlValueException"/>.</summary>
/// <remarks>
/// Connect's patterns are those of SimpleDateFormat, which parses leniently, has no optional sections, and gives S and u
/// other meanings.
/// </remarks>
internal sealed class SqlDatePattern(string pattern)
{
    private const int MaxLength = 256;

    private readonly SqlDateField[] fields = pattern.Length <= MaxLength
        ? [.. Tokenize(pattern)]
        : throw new SqlValueException($"The date pattern is longer than {MaxLength} characters.");

    /// <summary>Returns this pattern, or throws if it has one of the letters, which <paramref name="type"/> has no value for.</summary>
    public SqlDatePattern Without(string letters, string type)
    {
        foreach (var field in fields)
        {
            if (field.IsIn(letters))
            {
                throw new SqlValueException($"A {type} has no value for the pattern letter {field.Letter}. Remove it or use a TIMESTAMP.");
            }
        }

        return this;
    }

    /// <summary>Parses text and returns UTC. Missing fields are those of 1970-01-01T00:00.</summary>
    /// <param name="zone">The zone of a text that has no zone or offset.</param>
    /// <param name="ignoresRest">Whether more text may follow the pattern.</param>
    public DateTime Parse(string text, TimeZoneInfo zone, bool ignoresRest) => SqlDateReader.Parse(fields, text, zone, ignoresRest);

    public string Format(DateTime utc, TimeZoneInfo zone)
    {
        var offset = SqlTimeZones.OffsetAt(zone, utc);
        var local = utc + offset;
        var text = new StringBuilder(32);
        foreach (var field in fields)
        {
            _ = field.Count == 0 ? text.Append(field.Letter) : text.Append(field.Letter switch
            {
                '[' or ']' => "",
                'V' => zone.Id,
                'z' when field.Count < 4 && zone.Id == "UTC" => "UTC",
                'z' => zone.IsDaylightSavingTime(DateTime.SpecifyKind(utc, DateTimeKind.Utc)) ? zone.DaylightName : zone.StandardName,
                'O' or 'X' or 'x' or 'Z' => FormatOffset(field, offset),
                _ => FormatValue(field, SqlDateField.ValueOf(field.Letter, local)),
            });
        }

        return text.ToString();
    }

    private static string FormatValue(SqlDateField field, long value) => field switch
    {
        { Names: { } names } => names[value],
        { Letter: 'S' } => value.ToString("D9", CultureInfo.InvariantCulture)[..field.Count],
        _ => (field.IsTwoDigitYear ? value % 100 : value).ToString(CultureInfo.InvariantCulture).PadLeft(field.Count, '0'),
    };

    private static string FormatOffset(SqlDateField field, TimeSpan offset)
    {
        return field switch
        {
            ('X', _) or ('Z', 5) when offset == default => "Z",
            ('O', _) or ('Z', 4) when offset == default => "GMT",
            ('O' or 'Z', 4) => "GMT" + Signed(@"hh\:mm"),
            ('O', _) => "GMT" + Signed(offset.Minutes == 0 ? "%h" : @"h\:mm"),
            ('X' or 'x', 1) when offset.Minutes == 0 => Signed("hh"),
            ('X' or 'x', 3) or (_, 5) => Signed(@"hh\:mm"),
            _ => Signed("hhmm"),
        };

        string Signed(string format) => (offset.Ticks < 0 ? "-" : "+") + offset.ToString(format, CultureInfo.InvariantCulture);
    }

    private static IEnumerable<SqlDateField> Tokenize(string pattern)
    {
        var (isQuoted, depth) = (false, 0);
        for (var i = 0; i < pattern.Length && depth >= 0; i++)
        {
            var c = pattern[i];
            if (c == '\'' && !pattern.AsSpan(i).StartsWith("''"))
            {
                isQuoted = !isQuoted;
            }
            else if (!isQuoted && c is '[' or ']')
            {
                depth += c == '[' ? 1 : -1;
                yield return new(c, 1);
            }
            else if (!isQuoted && char.IsAsciiLetter(c))
            {
                var field = new SqlDateField(c, pattern.Length - i - pattern.AsSpan(i).TrimStart(c).Length);
                i += field.Count - 1;
                yield return field.IsValid ? field : throw new SqlValueException(
                    $"{new string(c, field.Count)} is not a supported date field. Quote literal text, as in 'yyyy-MM-dd''T''HH'.");
            }
            else
            {
                i += c == '\'' ? 1 : 0;
                yield return new(c, 0);
            }
        }

        if (isQuoted || depth != 0)
        {
            throw new SqlValueException("The date pattern has an unmatched quote or bracket.");
        }
    }
}
