using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Data;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>The delimiter and the column names of a topic whose values are lines of CSV.</summary>
/// <remarks>A line is read as a JSON object, so that its types are inferred and widened in the same way.</remarks>
internal sealed partial class SampledCsvLayout(char delimiter, string[] names, byte[]? header)
{
    private const double MinRegularShare = 0.9;

    private readonly DelimitedLineSplitter splitter = new(delimiter);

    /// <summary>Returns null unless nearly all lines have the same number of fields, and do not look like prose.</summary>
    /// <param name="lines">The values in the order of their partitions and offsets.</param>
    public static SampledCsvLayout? Detect(IReadOnlyList<ReadOnlyMemory<byte>> lines) => lines.Count < 2 ? null : "\t;|,"
        .Select(delimiter => Detect(lines, delimiter)).OfType<SampledCsvLayout>().MaxBy(static layout => layout.Width);

    private int Width => names.Length;

    public bool IsHeader(ReadOnlySpan<byte> line) => header is not null && Trim(line).SequenceEqual(header);

    /// <summary>Returns the fields as a JSON object, or nothing if a quoted field is malformed. It is valid until the next call.</summary>
    public ReadOnlySpan<byte> ToJson(ReadOnlySpan<byte> line)
    {
        if (TrySplit(splitter, line) is not { } fields)
        {
            return [];
        }

        var json = SqlJson.GetBuffer().Raw('{');
        for (var i = 0; i < Math.Max(fields.Length, names.Length); i++)
        {
            Append(json.String(i < names.Length ? names[i] : NameAt(i)).Raw(':'), fields.ElementAtOrDefault(i) ?? "").Raw(',');
        }

        return json.Close('}').Written;
    }

    private static SampledCsvLayout? Detect(IReadOnlyList<ReadOnlyMemory<byte>> lines, char delimiter)
    {
        var splitter = new DelimitedLineSplitter(delimiter);
        var rows = lines.Select(line => Trim(line.Span) is [(byte)'{' or (byte)'[' or (byte)'<', ..] ? null : TrySplit(splitter, line.Span))
            .ToList();
        var (width, count) = rows.CountBy(static row => row?.Length ?? 0).MaxBy(static group => group.Value);
        if (width is < 2 or > SampledJsonShape.MaxColumns || count < MinRegularShare * rows.Count)
        {
            return null;
        }

        var regular = rows.OfType<string[]>().Where(row => row.Length == width).ToList();
        for (var i = 0; i < rows.Count; i++)
        {
            // With several partitions, the header can be anywhere in the sample.
            if (rows[i] is { } row && row.Length == width && IsHeader(row, regular, isFirst: i == 0))
            {
                return new(delimiter, Array.ConvertAll(row, static name => name.Trim()), Trim(lines[i].Span).ToArray());
            }
        }

        // A sentence or a log line often has one comma, a space after each, or a quotation within a field.
        var isProse = regular.TrueForAll(static row => row[1].StartsWith(' ') || row[0].Contains(" \""))
            || (width == 2 && regular.Exists(static row => Array.Exists(row, static text => text.Contains(' '))));
        return isProse ? null : new(delimiter, [.. Enumerable.Range(0, width).Select(NameAt)], null);
    }

    /// <summary>A header has distinct names, and differs in kind from every other line. A mistake would hide a row.</summary>
    private static bool IsHeader(string[] candidate, List<string[]> rows, bool isFirst)
    {
        if (!candidate.All(Name().IsMatch) || candidate.Distinct(StringComparer.OrdinalIgnoreCase).Count() < candidate.Length)
        {
            return false;
        }

        var others = rows.FindAll(row => !row.SequenceEqual(candidate));
        return others.Count > 0 && (Enumerable.Range(0, candidate.Length).Any(IsNumberOrTime)
            || (isFirst && candidate.All(LowerCaseName().IsMatch) && !others.Exists(static row => row.All(LowerCaseName().IsMatch))));

        bool IsNumberOrTime(int column) => !IsMissing(candidate[column]) && others.Exists(row => !IsMissing(row[column]))
            && others.TrueForAll(row => IsMissing(row[column]) || row[column].Trim().TrimStart('-', '.') is [>= '0' and <= '9', ..]);

        static bool IsMissing(string text) =>
            text.Trim().ToUpperInvariant() is "" or "-" or "?" or "NA" or "N/A" or "NAN" or "NULL" or "NONE";
    }

    private static string NameAt(int index) => $"COLUMN_{index + 1}";

    private static ReadOnlySpan<byte> Trim(ReadOnlySpan<byte> line) =>
        (line.StartsWith(Encoding.UTF8.Preamble) ? line[Encoding.UTF8.Preamble.Length..] : line).TrimEnd("\r\n"u8);

    private static string[]? TrySplit(DelimitedLineSplitter splitter, ReadOnlySpan<byte> line)
    {
        try
        {
            return splitter.Split(Encoding.UTF8.GetString(Trim(line)));
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static JacksonOutput Append(JacksonOutput json, string text) => text switch
    {
        "" => json.Raw("null"u8),
        "true" or "false" => json.Raw(text),
        ['.', ..] or ['-', '.', ..] when text.Replace(".", "0.") is var whole && Number().IsMatch(whole) => json.Raw(whole),
        _ => Number().IsMatch(text) ? json.Raw(text) : json.String(text),
    };

    [GeneratedRegex(@"^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]{1,2})?\z")]
    private static partial Regex Number();

    [GeneratedRegex(@"^ ?[\p{L}_][\w .()/%-]{0,63}\z")]
    private static partial Regex Name();

    [GeneratedRegex(@"^[a-z_][a-zA-Z0-9_]*\z")]
    private static partial Regex LowerCaseName();
}

/// <summary>Reads a line of a topic whose CSV layout was detected. Missing fields are NULL.</summary>
internal sealed class SampledCsvRowReader(SqlRecordPart part, int[] slots) : SqlRowReader(slots)
{
    private readonly JsonFieldsDecoder fields = new(part.Columns, slots, JsonStrictness.Sampled);

    public override bool Read(ReadOnlySpan<byte> bytes, object?[] row)
    {
        Clear(row);
        return part.Csv!.ToJson(bytes) is { IsEmpty: false } json
            ? fields.Read(json, row)
            : throw new FormatException("The record is not one line of CSV.");
    }
}
