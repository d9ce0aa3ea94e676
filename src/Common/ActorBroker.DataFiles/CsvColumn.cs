using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Model.Text;

namespace ActorBroker.DataFiles;

/// <summary>Finds the type that all of a column's cells have, and writes them with it. A cell that a type would change is text.</summary>
internal sealed partial class CsvColumn(string name, bool isText, char? separator)
{
    private static readonly string[] MissingMarks = ["NA", "N/A", "#N/A", "null", "NaN", @"\N"];

    private Reading possible = isText ? Reading.Text : Reading.Any & ~Rival(separator);
    private (long Line, string Cell)? firstFraction;
    private (long Line, string Cell)? firstText;
    private long values;
    private long numbers;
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

    /// <summary>Gets a sentence on a reading that the user may not expect, or null.</summary>
    public string? Note =>
        possible == Reading.Text && numbers >= values * 0.7 && firstText is var (line, cell)
            ? $"The column '{name}' is text, because line {line} has '{TextInput.Excerpt(cell, 40)}'."
        : possible != Reading.Text && marks > 0 ? $"The column '{name}' has {marks} cell(s) such as NA or null, which are read as null."
        : separator is null && ProvenSeparator == ',' && firstFraction is var (_, number)
            ? $"The column '{name}' has decimal commas: {number} is read as {Normalize(number)}."
        : null;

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

        var readings = (bool.TryParse(text, out _) ? Reading.Boolean : 0) | ReadingsAsNumber(text);
        (possible, values) = (possible & readings, values + 1);
        numbers += readings >= Reading.DecimalPoint ? 1 : 0;
        firstText ??= possible == Reading.Text && readings < Reading.DecimalPoint ? (line, cell) : null;
        firstFraction ??= readings >= Reading.DecimalPoint && text.ContainsAny('.', ',') ? (line, text.ToString()) : null;
    }

    /// <summary>Decides a column whose numbers all look like 1,234 or 1.234.</summary>
    /// <param name="fileSeparator">The separator that the other columns prove, if any.</param>
    /// <exception cref="DataFileException">Both readings remain possible.</exception>
    public void Settle(char? fileSeparator, string delimiter)
    {
        if (values == 0)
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

    private static Reading ReadingsAsNumber(ReadOnlySpan<char> text)
    {
        // Readers of JSON round a longer whole number, which is usually an identifier.
        var digits = text.TrimStart('-');
        return digits is not [>= '0' and <= '9' or '.', ..] || (!digits.ContainsAnyExceptInRange('0', '9')
            && !long.TryParse(text, CultureInfo.InvariantCulture, out _))
            ? Reading.Text
            : (WithPoint().IsMatch(text) ? Reading.DecimalPoint : 0) | (WithComma().IsMatch(text) ? Reading.DecimalComma : 0);
    }

    // An exponent needs its sign, because 12E5 is more often a code.
    [GeneratedRegex(@"^-?((0|[1-9][0-9]*|[1-9][0-9]{0,2}(,[0-9]{3})+)(\.[0-9]+)?|\.[0-9]+)([eE][+-][0-9]{1,2})?\z")]
    private static partial Regex WithPoint();

    [GeneratedRegex(
        @"^-?((0|[1-9][0-9]*|[1-9][0-9]{0,2}(\.[0-9]{3})+)(,[0-9]+)?|[1-9][0-9]{0,2}([ \u00A0\u202F][0-9]{3})+,[0-9]+)([eE][+-][0-9]{1,2})?\z")]
    private static partial Regex WithComma();

    private string Normalize(string number)
    {
        var plain = possible.HasFlag(Reading.DecimalPoint)
            ? number.Replace(",", "")
            : string.Concat(number.Where(static c => c != '.' && !char.IsWhiteSpace(c))).Replace(',', '.');
        return plain is ['.', ..] or ['-', '.', ..] ? plain.Replace(".", "0.") : plain;
    }
}
