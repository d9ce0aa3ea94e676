using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Model.Text;

namespace ActorBroker.DataFiles;

/// <summary>Finds the type that all of a column's cells have, and writes them with it. A cell that a type would change is text.</summary>
internal sealed partial class CsvColumn(string name, bool isText, char? separator)
{
    private const string Lead = "[1-9][0-9]{0,2}";
    private const string Whole = $@"0|[1-9][0-9]*|{Lead}([\u00A0\u202F'\u2019][0-9]{{3}})+";

    /// <summary>Ordinary spaces group digits only before a fraction, because 555 123 is more often a telephone number.</summary>
    private const string Spaced = Lead + "( [0-9]{3})+";

    /// <summary>Without a fraction, an exponent needs its sign, because 12E5 is more often a code.</summary>
    private const string SignedExponent = "([eE][+-][0-9]{1,3})?";
    private const string Fraction = "[0-9]+([eE][+-]?[0-9]{1,3})?";

    private static readonly string[] MissingMarks = ["NA", "N/A", "#N/A", "null", "NaN", @"\N"];

    private Reading possible = isText ? Reading.Text : Reading.Any & ~Rival(separator);
    private (long Line, string Cell)? firstFraction;
    private (long Line, string Cell)? firstText;
    private string? firstAccounting;
    private long values;
    private long numbers;
    private long numberLikeCodes;
    private long accountingNumbers;
    private long marks;

    [Flags]
    private enum Reading
    {
        Text = 0,
        Boolean = 1,
        DecimalPoint = 2,
        DecimalComma = 4,
        Any = 7,
    }

    public string Name => name;

    /// <summary>Gets the decimal separator if the cells prove it.</summary>
    public char? ProvenSeparator => firstFraction is null ? null : possible switch
    {
        Reading.DecimalPoint => '.',
        Reading.DecimalComma => ',',
        _ => null,
    };

    /// <summary>Gets sentences on readings that the user may not expect.</summary>
    public IEnumerable<string> Notes => new[]
    {
        possible == Reading.Text && numbers + numberLikeCodes >= values * 0.5 && firstText is var (line, cell)
            ? $"is text, because line {line} has '{TextInput.Excerpt(cell, 40)}'"
            : null,
        possible != Reading.Text && marks > 0 ? $"has {marks} cell(s) such as NA or null, which are read as null" : null,
        separator is null && ProvenSeparator == ',' && firstFraction is var (_, number)
            ? $"has decimal commas: {number} is read as {Normalize(number)}"
            : null,
        possible != Reading.Text && firstAccounting is { } negative ? $"has {negative}, which is read as {Normalize(negative)}" : null,
    }.OfType<string>().Select(note => $"The column '{name}' {note}.");

    public void Observe(string cell, long line)
    {
        var text = cell.AsSpan().Trim();
        if (text.IsEmpty || isText)
        {
            return;
        }

        if (IsMissing(text))
        {
            marks++;
            return;
        }

        var readings = (bool.TryParse(text, out _) ? Reading.Boolean : 0) | ReadingsAsNumber(WithLeadingMinus(text));
        if (readings >= Reading.DecimalPoint && text[^1] is ')' or '-')
        {
            (firstAccounting, accountingNumbers) = (firstAccounting ?? text.ToString(), accountingNumbers + 1);
        }

        (possible, values) = (possible & readings, values + 1);
        numbers += readings >= Reading.DecimalPoint ? 1 : 0;
        numberLikeCodes += readings == Reading.Text && WithAnyExponent().IsMatch(text) ? 1 : 0;
        firstText ??= possible == Reading.Text && (readings < Reading.DecimalPoint || numbers == values) ? (line, cell) : null;
        firstFraction ??= readings >= Reading.DecimalPoint && text.ContainsAny('.', ',') ? (line, text.ToString()) : null;
    }

    /// <summary>Decides a column whose numbers all look like 1,234 or 1.234.</summary>
    /// <param name="fileSeparator">The separator that the other columns prove, if any.</param>
    /// <exception cref="DataFileException">Both readings remain possible.</exception>
    public void Settle(char? fileSeparator, string delimiter)
    {
        // Without an ordinary number, cells such as (1) and (2) are labels.
        if (values == accountingNumbers)
        {
            possible = Reading.Text;
        }
        else if (possible == (Reading.DecimalPoint | Reading.DecimalComma) && firstFraction is var (line, cell))
        {
            // Where decimal commas are in use, spreadsheets do not separate cells with commas.
            possible &= ~Rival(fileSeparator ?? (delimiter == "," && cell.Contains('.', StringComparison.Ordinal)
                ? '.'
                : throw new DataFileException(
                    $"Line {line}: {cell} in the column '{name}' can be a fraction or a number of thousands. Name the decimal separator.",
                    nameof(DataFileOptions.DecimalSeparator))));
        }
    }

    public void Write(Utf8JsonWriter json, string cell)
    {
        json.WritePropertyName(name);
        if (string.IsNullOrWhiteSpace(cell) || (possible != Reading.Text && IsMissing(cell.AsSpan().Trim())))
        {
            json.WriteNullValue();
        }
        else if (possible == Reading.Text)
        {
            json.WriteStringValue(cell.Contains('\r', StringComparison.Ordinal) ? cell.Replace("\r\n", "\n") : cell);
        }
        else if (possible == Reading.Boolean)
        {
            json.WriteBooleanValue(bool.Parse(cell));
        }
        else
        {
            json.WriteRawValue(Normalize(cell.Trim()));
        }
    }

    private static Reading Rival(char? separator) => separator switch { '.' => Reading.DecimalComma, ',' => Reading.DecimalPoint, _ => 0 };

    private static bool IsMissing(ReadOnlySpan<char> text)
    {
        foreach (var mark in MissingMarks)
        {
            if (text.Equals(mark, StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Rewrites the typographic minus, and the (5) and 5- of accounting.</summary>
    private static ReadOnlySpan<char> WithLeadingMinus(ReadOnlySpan<char> text) => text switch
    {
        ['\u2212', .. var rest] => $"-{rest}",
        ['(', >= '0' and <= '9', .., ')'] => $"-{text[1..^1]}",
        [>= '0' and <= '9', .., '-'] => $"-{text[..^1]}",
        _ => text,
    };

    private static Reading ReadingsAsNumber(ReadOnlySpan<char> text)
    {
        // Readers of JSON round a longer whole number, which is usually an identifier.
        var digits = text.TrimStart('-');
        return digits is not [>= '0' and <= '9' or '.', ..] || (!digits.ContainsAnyExceptInRange('0', '9')
            && !long.TryParse(text, CultureInfo.InvariantCulture, out _))
            ? Reading.Text
            : (WithPoint().IsMatch(text) && FitsDouble(text, '.') ? Reading.DecimalPoint : 0)
                | (WithComma().IsMatch(text) && FitsDouble(text, ',') ? Reading.DecimalComma : 0);
    }

    /// <summary>Readers of JSON turn a number outside a double's range into infinity or zero.</summary>
    private static bool FitsDouble(ReadOnlySpan<char> number, char point)
    {
        var exponent = number.IndexOfAny('e', 'E');
        return exponent < 0 || !number[..exponent].ContainsAnyInRange('1', '9')
            || Math.Abs(double.Parse(Normalize(number, point), CultureInfo.InvariantCulture)) is > 0 and <= double.MaxValue;
    }

    [GeneratedRegex(@"^-?[0-9]+([.,][0-9]+)?[eE][+-]?[0-9]+\z")]
    private static partial Regex WithAnyExponent();

    [GeneratedRegex($@"^-?(({Whole}|{Lead}(,[0-9]{{3}})+)(\.{Fraction}|{SignedExponent})|({Spaced})?\.{Fraction})\z")]
    private static partial Regex WithPoint();

    [GeneratedRegex($@"^-?(({Whole}|{Lead}(\.[0-9]{{3}})+)(,{Fraction}|{SignedExponent})|{Spaced},{Fraction})\z")]
    private static partial Regex WithComma();

    private string Normalize(string number) => Normalize(number, possible.HasFlag(Reading.DecimalPoint) ? '.' : ',');

    private static string Normalize(ReadOnlySpan<char> number, char point)
    {
        var text = WithLeadingMinus(number);
        var kept = text.Length <= 64 ? stackalloc char[64] : new char[text.Length];
        var length = 0;
        foreach (var character in text)
        {
            if (character == point || character is (>= '0' and <= '9') or '-' or '+' or 'e' or 'E')
            {
                kept[length++] = character == point ? '.' : character;
            }
        }

        var plain = kept[..length].ToString();
        return plain is ['.', ..] or ['-', '.', ..] ? plain.Replace(".", "0.") : plain;
    }
}
