using System.Text.RegularExpressions;
using ActorBroker.Model.Text;

namespace ActorBroker.DataFiles;

/// <summary>Reads delimited text as JSON objects. It reads the whole file once before, so that no later cell can break a type.</summary>
internal sealed partial class CsvRows : IRowSource
{
    public const string TotalProblem = "The last row looks like the total of the others. Remove it, or keep it as an ordinary row.";

    private static readonly char[] LineBreaks = ['\r', '\n'];

    private readonly DataBytes bytes;
    private readonly DataFileOptions options;
    private readonly CsvLayout layout;
    private readonly CsvColumn[] columns;
    private readonly string? mergedRowsNote;
    private long repeatedHeaders;

    /// <exception cref="DataFileException">The file is ambiguous.</exception>
    public CsvRows(DataBytes bytes, DataFileOptions options, Action onRow)
    {
        (this.bytes, this.options, layout) = (bytes, options, CsvLayout.Detect(bytes, options));
        if (options.TextColumns.Except(layout.Names, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
        {
            throw new DataFileException($"There is no column '{unknown}'. The file has {string.Join(", ", layout.Names)}.");
        }

        columns = Array.ConvertAll(layout.Names, name => new CsvColumn(
            name, options.KeepsText || options.TextColumns.Contains(name, StringComparer.OrdinalIgnoreCase), options.DecimalSeparator));
        foreach (var row in ReadLines())
        {
            onRow();
            if (HasMergedRows(row))
            {
                var text = $"Lines {row.Line} to {row.LastLine} look like separate rows, but quotes make them one.";
                if (row.Problem is not null)
                {
                    throw new DataFileException($"{text} {row.Problem}");
                }

                mergedRowsNote ??= $"{text} Check the file for stray quotes.";
            }

            for (var i = 0; row.Problem is null && i < columns.Length; i++)
            {
                columns[i].Observe(row.Cells[i], row.Line);
            }
        }

        var proven = columns.Select(static column => column.ProvenSeparator).OfType<char>().Distinct().ToList();
        Array.ForEach(columns, column => column.Settle(proven is [var only] ? only : null, layout.Delimiter));
    }

    public IEnumerable<string> Notes =>
    [
        .. layout.Titles.Select(static title =>
            $"Line {title.Line} is above the header, and is skipped: {TextInput.Excerpt(string.Join(' ', title.Cells).Trim(), 60)}"),
        .. repeatedHeaders > 0 ? [$"{repeatedHeaders} row(s) repeat the header, and are skipped."] : Array.Empty<string>(),
        .. mergedRowsNote is null ? Array.Empty<string>() : [mergedRowsNote],
        .. columns.SelectMany(static column => column.Notes),
    ];

    public IAsyncEnumerable<DataRow> ReadAsync(CancellationToken cancellation) => Read().ToAsyncEnumerable();

    [GeneratedRegex(@"^\s*((grand |sub)?totals?|sum|summe|gesamt)\s*:?\s*$", RegexOptions.IgnoreCase)]
    private static partial Regex TotalLabel();

    /// <summary>Returns whether most lines of a row have the delimiters of a whole row, as they do between two stray quotes.</summary>
    private bool HasMergedRows(CsvLine row)
    {
        if (row.LastLine == row.Line || columns.Length < 2)
        {
            return false;
        }

        var lines = string.Join(layout.Delimiter, row.Cells).Split(LineBreaks, StringSplitOptions.RemoveEmptyEntries);
        var whole = lines.Count(line => line.AsSpan().Count(layout.Delimiter) >= columns.Length - 1);
        return whole > 1 && whole * 2 > lines.Length;
    }

    private IEnumerable<DataRow> Read()
    {
        using var writer = new RowWriter();
        foreach (var row in ReadLines())
        {
            if (row.Problem is { } problem)
            {
                yield return DataRow.Bad(row.Line, problem);
                continue;
            }

            writer.Json.WriteStartObject();
            for (var i = 0; i < columns.Length; i++)
            {
                columns[i].Write(writer.Json, row.Cells[i]);
            }

            writer.Json.WriteEndObject();
            yield return new(row.Line, writer.Take());
        }
    }

    private IEnumerable<CsvLine> ReadLines()
    {
        // Only the last row can be the sheet's total, and only if no other row starts like one.
        (CsvLine? previous, var totals, repeatedHeaders) = (null, 0, 0);
        var rows = CsvLines.Read(bytes.OpenText(), layout.Delimiter, options.MaxRowBytes);
        foreach (var row in rows.Where(row => row.Line > layout.HeaderLine))
        {
            if (row.Cells.Length >= columns.Length && columns.Length > 1 && row.Cells.AsSpan(0, columns.Length).SequenceEqual(layout.Names))
            {
                repeatedHeaders++;
                continue;
            }

            if (previous is { } earlier)
            {
                yield return earlier;
            }

            totals += TotalLabel().IsMatch(row.Cells[0]) ? 1 : 0;
            previous = row.Problem is null && (row.Cells.Length < columns.Length || row.Width > columns.Length)
                ? row with { Problem = $"The row has {row.Cells.Length} cell(s), but the header has {columns.Length}." }
                : row;
        }

        if (previous is { } last)
        {
            yield return totals == 1 && !options.KeepsTotalRow && TotalLabel().IsMatch(last.Cells[0])
                ? last with { Problem = TotalProblem }
                : last;
        }
    }
}
