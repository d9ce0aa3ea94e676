using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.DataFiles;
using ActorBroker.Records;
using CsvHelper;
using CsvHelper.Configuration;

namespace ActorBroker.WebConsole.Transfer;

/// <summary>Writes and reads records as CSV that is safe to open in a spreadsheet.</summary>
internal static class CsvRecordFile
{
    private const int FlushChars = 64 * 1024;
    private const string FormulaPrefixes = "=+-@\uFF1D\uFF0B\uFF0D\uFF20";

    private static readonly string[] DataFields = ["timestamp", "key", "value", "headers", "valueEncoding"];

    public static async Task WriteAsync(IAsyncEnumerable<ConsumeResult> records, Stream output, CancellationToken cancellation)
    {
        // Excel needs the byte order mark to recognize UTF-8.
        var buffer = new StringBuilder("\uFEFF");
        await using var text = new StringWriter(buffer, CultureInfo.InvariantCulture);
        await using var csv = new CsvWriter(text, CultureInfo.InvariantCulture);
        WriteRow(csv, PortableRecord.Fields, quote: false);
        await foreach (var record in records.ConfigureAwait(false))
        {
            // Always quoted, because spreadsheets may also split cells at semicolons and tabs.
            WriteRow(csv, CellsOf(record), quote: true);
            if (buffer.Length >= FlushChars)
            {
                await SendAsync().ConfigureAwait(false);
            }
        }

        await SendAsync().ConfigureAwait(false);

        ValueTask SendAsync()
        {
            var bytes = Encoding.UTF8.GetBytes(buffer.ToString());
            buffer.Clear();
            return output.WriteAsync(bytes, cancellation);
        }
    }

    /// <exception cref="FormatException">The file is invalid. The message starts with the line number.</exception>
    public static IEnumerable<PortableRecord> Read(DataBytes file)
    {
        var line = 1;
        var text = new CsvLines.LimitedReader(file.OpenText(), RecordUpload.MaxRecordBytes, () => line);
        var configuration =
            new CsvConfiguration(CultureInfo.InvariantCulture) { Delimiter = FindDelimiter(file.Start), IgnoreBlankLines = false };
        using var parser = new CsvParser(text, configuration);
        string[]? columns = null;
        for (; parser.Read(); (line, text.Count) = (parser.RawRow + 1, 0))
        {
            if (ReadRow(parser, line, ref columns) is { } record)
            {
                yield return record;
            }
        }
    }

    /// <summary>Returns the names in the first row that has any.</summary>
    public static string[] ReadNames(DataBytes file) =>
        CsvLines.Read(file.OpenText(), FindDelimiter(file.Start), RecordUpload.MaxRecordBytes)
            .Where(static row => row.Cells[0] != "sep=")
            .Select(static row => row.Cells.Select(static name => name.Trim()).Where(static name => name.Length > 0).ToArray())
            .FirstOrDefault([]);

    private static void WriteRow(CsvWriter csv, string[] cells, bool quote)
    {
        foreach (var cell in cells)
        {
            csv.WriteField(cell, quote);
        }

        csv.NextRecord();
    }

    private static string[] CellsOf(ConsumeResult record)
    {
        var (key, value) = (Encode(record.Key), Encode(record.Value));
        return
        [
            Escape(record.Partition.Topic), $"{record.Partition.Partition}", $"{record.Offset}", FormatTimestamp(record.TimestampMs),
            key.Cell, value.Cell, record.Headers.Count == 0 ? "" : JsonRecordFile.FormatHeaders(record.Headers),
            key.Encoding, value.Encoding,
        ];
    }

    /// <summary>Uses ISO 8601, because spreadsheets round 13-digit numbers when they save a file.</summary>
    private static string FormatTimestamp(long milliseconds) =>
        milliseconds < 0 ? ""
        : milliseconds > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? $"{milliseconds}"
        : DateTimeOffset.FromUnixTimeMilliseconds(milliseconds).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private static (string Cell, string Encoding) Encode(ReadOnlyMemory<byte>? data)
    {
        if (data is not { } bytes)
        {
            return ("", "null");
        }

        if (!PortableRecord.IsText(bytes.Span))
        {
            return (Escape(Convert.ToBase64String(bytes.Span)), "base64");
        }

        var text = Encoding.UTF8.GetString(bytes.Span);
        var cell = Escape(text);
        return (cell, cell.Length == text.Length ? "text" : "escaped");
    }

    /// <summary>Keeps a formula as text. CsvHelper's escaping does not report which cells it changed.</summary>
    private static string Escape(string cell) =>
        cell is ['\t' or '\r' or '\n', ..] || (cell.AsSpan().TrimStart() is [var first, ..] && FormulaPrefixes.Contains(first))
            ? "'" + cell
            : cell;

    /// <summary>Column names contain no punctuation, so the first separator in the first line is the delimiter.</summary>
    private static string FindDelimiter(string text)
    {
        var start = text.AsSpan().TrimStart();
        return start.IndexOfAny(",;\t|\r\n") is >= 0 and var index && start[index] is not ('\r' or '\n') ? $"{start[index]}" : ",";
    }

    private static PortableRecord? ReadRow(CsvParser parser, int line, ref string[]? columns)
    {
        try
        {
            var cells = parser.Record!;
            if (cells.All(string.IsNullOrWhiteSpace) || (columns is null && cells[0] == "sep="))
            {
                return null;
            }

            if (columns is not null)
            {
                return ToRecord(columns, cells);
            }

            columns = [.. cells.Select(static name => name.Trim())];
            PortableRecord.CheckNames(columns.Where(static name => name.Length > 0), PortableRecord.Fields);
            return null;
        }
        catch (BadDataException error)
        {
            throw new FormatException($"Line {line}: invalid quoting. Enclose the cell in quotes, and double each quote inside it.", error);
        }
        catch (FormatException error)
        {
            throw new FormatException($"Line {line}: {error.Message}", error);
        }
    }

    private static PortableRecord ToRecord(string[] columns, string[] cells)
    {
        if (columns.Skip(cells.Length).Any(static name => name.Length > 0)
            || cells.Where((cell, index) => cell.Length > 0 && (index >= columns.Length || columns[index].Length == 0)).Any())
        {
            var named = columns.Count(static name => name.Length > 0);
            throw new FormatException(
                $"expected {named} {(named == 1 ? "cell" : "cells")} as in the header row, but found {cells.Length}.");
        }

        if ($"{Cell("topic")}{Cell("offset")}".Length > 0 && DataFields.All(name => string.IsNullOrEmpty(Cell(name))))
        {
            throw new FormatException("the row has no record data. Remove it if it is a total or a note, or set valueEncoding to text.");
        }

        var key = Cell("key") is "" && Cell("keyEncoding") is null or "" ? null : Cell("key");
        return new PortableRecord(
            PortableRecord.Decode(key, Cell("keyEncoding")?.Trim(), "key"),
            PortableRecord.Decode(Cell("value"), Cell("valueEncoding")?.Trim(), "value"),
            ParseHeaders(Cell("headers")),
            PortableRecord.ParsePartition(Cell("partition")), PortableRecord.ParseTimestamp(Cell("timestamp")));

        string? Cell(string name) =>
            Array.FindIndex(columns, column => column.Equals(name, StringComparison.OrdinalIgnoreCase)) is >= 0 and var at
                ? cells[at]
                : null;
    }

    private static RecordHeader[] ParseHeaders(string? cell)
    {
        try
        {
            return string.IsNullOrWhiteSpace(cell) ? [] : JsonRecordFile.ReadHeaders(JsonElement.Parse(cell));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new FormatException("""'headers' must be JSON such as {"name": "value"}.""", error);
        }
    }
}
