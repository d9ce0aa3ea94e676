using System.Globalization;
using PrettyPrompt.Rendering;

namespace ActorBroker.Cli.Sql;

/// <summary>Aligns rows in batches, so that memory is bounded. The header is repeated when a batch needs wider columns.</summary>
/// <param name="maxWidth">The terminal's width, at which the widest cells wrap, or 0 for no limit.</param>
internal sealed class SqlTextTable(TextWriter output, IReadOnlyList<string> names, int maxWidth)
{
    private const int MaxBatchChars = 1 << 20;
    private const int MinWrappedWidth = 8;

    // One huge cell must not pad every other row to its width.
    private const int MaxPaddedWidth = 500;

    private readonly string[] header = [.. names.Select(SqlCell.Printable)];
    private readonly bool[] isNumber = new bool[names.Count];
    private readonly int[] needed = new int[names.Count];
    private readonly List<string[]> batch = [];
    private int[] widths = [];
    private int batchChars;

    public void Add(SqlCell[] cells)
    {
        var row = new string[cells.Length];
        for (var i = 0; i < row.Length; i++)
        {
            row[i] = SqlCell.Printable(cells[i].Text ?? "NULL");
            isNumber[i] |= cells[i].IsNumber;
            needed[i] = Math.Max(needed[i], Math.Min(MaxPaddedWidth, UnicodeWidth.GetWidth(row[i])));
            batchChars += row[i].Length + 1;
        }

        batch.Add(row);
        if (batchChars >= MaxBatchChars)
        {
            Flush();
        }
    }

    public void Flush()
    {
        if (Fit() is var next && !next.SequenceEqual(widths))
        {
            output.Write(widths is [] ? "" : output.NewLine);
            widths = next;
            Write(header);
            output.WriteLine(string.Join("-+-", widths.Select(static width => new string('-', width))));
        }

        batch.ForEach(Write);
        batch.Clear();
        batchChars = 0;
    }

    private int[] Fit()
    {
        int[] fitted = [.. needed.Select((width, i) => Math.Max(width, UnicodeWidth.GetWidth(header[i])))];
        while (maxWidth > 0 && fitted.Sum() + (3 * (fitted.Length - 1)) > maxWidth && fitted.Max() > MinWrappedWidth)
        {
            fitted[Array.IndexOf(fitted, fitted.Max())]--;
        }

        return fitted;
    }

    private void Write(string[] row)
    {
        var rest = Array.ConvertAll(row, static text => text.AsMemory());
        var line = new string[row.Length];
        do
        {
            for (var i = 0; i < row.Length; i++)
            {
                var text = rest[i].Span;
                var length = maxWidth == 0
                    ? text.Length
                    : Math.Max(StringInfo.GetNextTextElementLength(text), UnicodeWidth.GetLengthThatFits(text, widths[i]));
                var padding = new string(' ', Math.Max(0, widths[i] - UnicodeWidth.GetWidth(text[..length])));
                line[i] = isNumber[i] ? string.Concat(padding, text[..length]) : string.Concat(text[..length], padding);
                rest[i] = rest[i][length..];
            }

            output.WriteLine(string.Join(" | ", line).TrimEnd());
        }
        while (Array.Exists(rest, static text => !text.IsEmpty));
    }
}
