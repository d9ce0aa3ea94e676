using System.Globalization;
using ActorBroker.Model.Text;

namespace ActorBroker.DataFiles;

/// <summary>A file's delimiter and header, as its first rows show them.</summary>
/// <param name="HeaderLine">The last line before the data; 0 if there is none.</param>
/// <param name="Titles">The rows above the header.</param>
internal sealed record CsvLayout(string Delimiter, long HeaderLine, string[] Names, CsvLine[] Titles)
{
    private const int SampleRows = 200;

    private static readonly string[] Delimiters = [",", ";", "\t", "|"];

    /// <exception cref="DataFileException">The header is missing or ambiguous.</exception>
    public static CsvLayout Detect(DataBytes bytes, DataFileOptions options)
    {
        // Excel reads the delimiter from such a line.
        var declared = bytes.Start.TrimStart('"') is ['s', 'e', 'p', '=', var character, '\r' or '\n' or '"', ..] ? $"{character}" : null;
        var first = Math.Max(options.HeaderLine ?? 1, declared is null ? 1 : 2);
        var delimiter = options.Delimiter ?? declared ?? Delimiters.MaxBy(candidate => Score(TrySample(candidate)))!;
        var rows = Sample(delimiter).ToList();
        if (options.ColumnNames.Count > 0)
        {
            return new(delimiter, options.HeaderLine ?? first - 1, CheckNames([.. options.ColumnNames], "The column names"), []);
        }

        if (rows is [])
        {
            return new(delimiter, long.MaxValue, [], []);
        }

        var index = options.HeaderLine is null ? FindHeader(rows) : 0;
        var header = rows[index];
        if (header.Problem is { } problem)
        {
            throw new DataFileException(
                $"Line {header.Line}: {problem}", problem == DataBytes.UndecodableProblem ? nameof(options.Encoding) : null);
        }

        var names = header.Cells[..header.Width].Select(static (cell, i) => cell.Trim() is [_, ..] name ? name : $"column{i + 1}");
        return new(delimiter, header.Line, CheckNames([.. names], $"Line {header.Line}"), [.. rows.Take(index)]);

        IEnumerable<CsvLine> Sample(string candidate) =>
            CsvLines.Read(bytes.OpenText(), candidate, options.MaxRowBytes).SkipWhile(row => row.Line < first).Take(SampleRows);

        List<CsvLine> TrySample(string candidate)
        {
            var sample = new List<CsvLine>();
            try
            {
                foreach (var row in Sample(candidate))
                {
                    sample.Add(row);
                }

                return sample;
            }
            catch (DataFileException)
            {
                // The rows before an open quote still count. Otherwise a wrong delimiter would win, and hide the error.
                return sample;
            }
        }
    }

    /// <summary>The right delimiter splits most rows into the same number of cells.</summary>
    private static (double Share, int Cells) Score(List<CsvLine> rows) =>
        rows.Where(static row => row.Cells.Length > 1 && row.Problem is null or DataBytes.UndecodableProblem)
            .CountBy(static row => row.Cells.Length).Select(same => ((double)same.Value / rows.Count, same.Key)).DefaultIfEmpty().Max();

    /// <summary>Titles fill few of a table's columns. The header is the first row that fills most of them.</summary>
    private static int FindHeader(List<CsvLine> rows)
    {
        var width = rows.CountBy(static row => row.Width).MaxBy(static same => (same.Value, same.Key)).Key;
        var index = Math.Max(0, rows.FindIndex(row => row.FilledCount * 2 > width));
        var header = rows[index];
        if (header.Cells.FirstOrDefault(IsValue) is { } value)
        {
            throw new DataFileException(
                $"Line {header.Line}: '{TextInput.Excerpt(value, 40)}' does not look like a column name. "
                + "Name the line of the header, or the columns if the file has none.", nameof(DataFileOptions.HeaderLine));
        }

        return header.Width >= width ? index : throw new DataFileException(
            $"Line {header.Line}: This looks like the header, but has {header.Width} names for {width} columns. "
            + "Complete it, or name the line of the header.", nameof(DataFileOptions.HeaderLine));
    }

    /// <summary>Years are common column names.</summary>
    private static bool IsValue(string cell) =>
        cell is not [('1' or '2'), >= '0' and <= '9', >= '0' and <= '9', >= '0' and <= '9'] && cell.Any(char.IsAsciiDigit)
        && (double.TryParse(cell, CultureInfo.InvariantCulture, out _) || RowTime.ParseIso(cell) is not null);

    private static string[] CheckNames(string[] names, string place) =>
        names.CountBy(static name => name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(static name => name.Value > 1).Key is { } twice
            ? throw new DataFileException($"{place}: Two columns are named '{TextInput.Excerpt(twice, 40)}'. Rename one of them.")
            : names;
}
