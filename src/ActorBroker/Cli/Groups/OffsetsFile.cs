using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Model.Text;
using Microsoft.VisualBasic.FileIO;

namespace ActorBroker.Cli.Groups;

/// <summary>The CSV file of <c>--reset-offsets --from-file</c>, as Kafka's tool exports it or a spreadsheet saves it.</summary>
internal sealed class OffsetsFile
{
    private const int MaxLineLength = 65_536;
    private const int SampleLines = 20;

    private readonly string path;
    private readonly Dictionary<(string? Group, TopicPartition Partition), long> offsets = [];

    /// <exception cref="CommandException">A row is invalid, or the file has none.</exception>
    public OffsetsFile(string path)
    {
        this.path = path;
        var text = TextInput.ReadText(path, TextInput.MaxDataBytes);
        var header = Rows(text).Take(SampleLines).FirstOrDefault(static row => FindColumns(row) is not null);
        var columns = header is null ? null : FindColumns(header);
        foreach (var row in Rows(text).Where(static row => FindColumns(row) is null))
        {
            // Titles, comments and a spreadsheet's "sep=;" are skipped, but a row that ends with a number is always data.
            var isText = row.Line < header?.Line
                || row.Cells[0].StartsWith('#') || row.Cells[0].StartsWith("sep=", StringComparison.Ordinal);
            if (!isText || (row.Cells.Length >= 3 && row.Cells[^1].All(char.IsAsciiDigit)))
            {
                Add(row, columns ??= row.Cells.Length == 4 ? new Columns(0, 1, 2, 3, 4) : new Columns(-1, 0, 1, 2, 3));
            }
        }

        if (offsets.Count == 0)
        {
            throw new CommandException($"{path} has no offsets. Expected rows of [group,]topic,partition,offset.");
        }
    }

    /// <summary>Returns the rows of a group, or all rows if the file has no group column.</summary>
    public IEnumerable<KeyValuePair<TopicPartition, long>> Of(string group) =>
        offsets.Where(row => (row.Key.Group ?? group) == group).Select(static row => KeyValuePair.Create(row.Key.Partition, row.Value));

    /// <summary>Returns a warning if the file's groups are not exactly these, and otherwise null.</summary>
    /// <exception cref="CommandException">The file has rows for none of them.</exception>
    public string? CheckGroups(IReadOnlyList<string> groups)
    {
        var named = offsets.Keys.Select(static key => key.Group).ToHashSet();
        var missing = groups.Where(group => !named.Contains(null) && !named.Contains(group)).ToList();
        var message = $"{path} has no rows for group {List(missing)}, only for {List(named)}. Group names are case-sensitive.";
        if (missing.Count > 0)
        {
            return missing.Count < groups.Count ? message : throw new CommandException(message);
        }

        var skipped = named.OfType<string>().Except(groups).ToList();
        return skipped.Count == 0 ? null : $"{path}: skipping the rows of group {List(skipped)}, which --group does not select.";

        static string List(IEnumerable<string?> names) => TextInput.Excerpt(string.Join(", ", names.Select(static name => $"'{name}'")));
    }

    /// <summary>Returns the columns that a header row names, or null for any other row.</summary>
    private static Columns? FindColumns(Row row)
    {
        var names = Array.ConvertAll(row.Cells, static cell => string.Concat(cell.Where(char.IsLetter)).ToLowerInvariant());
        var columns = new Columns(
            Find("group", "groupid", "consumergroup"), Find("topic"), Find("partition"), Find("offset", "newoffset"), names.Length);
        return columns is { Topic: >= 0, Partition: >= 0, Offset: >= 0 } ? columns : null;

        int Find(params string[] accepted) => Array.FindIndex(names, name => Array.IndexOf(accepted, name) >= 0);
    }

    private void Add(Row row, Columns columns)
    {
        var cells = row.Cells;
        if (cells.Length > columns.Count || cells.Length <= new[] { columns.Group, columns.Topic, columns.Partition, columns.Offset }.Max())
        {
            throw Error(row.Line, $"expected {columns.Count} columns of [group,]topic,partition,offset, found {cells.Length}: "
                + $"\"{TextInput.Excerpt(string.Join(',', cells))}\".");
        }

        var partition = new TopicPartition(cells[columns.Topic], (int)Number(row, columns.Partition, "partition", int.MaxValue));
        if (TopicName.Problem(partition.Topic) is not null)
        {
            throw Error(row.Line, $"\"{TextInput.Excerpt(partition.Topic)}\" is not a valid topic name.");
        }

        var key = (columns.Group < 0 ? null : cells[columns.Group], partition);
        var offset = Number(row, columns.Offset, "offset", long.MaxValue);
        if (!offsets.TryAdd(key, offset) && offsets[key] != offset)
        {
            throw Error(row.Line, $"{partition} already has the offset {offsets[key]}. Remove one of the rows.");
        }
    }

    private long Number(Row row, int column, string name, long max) =>
        long.TryParse(row.Cells[column], NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
            ? number
            : throw Error(row.Line, $"the {name} must be a whole number of digits only, found \"{TextInput.Excerpt(row.Cells[column])}\".");

    private IEnumerable<Row> Rows(string text)
    {
        var sample = Lines(text).Take(SampleLines).ToList();
        var delimiter = ",;\t|".MaxBy(candidate => sample.Count(line => line.Text.AsSpan().Count(candidate) >= 2));
        using var parser = new TextFieldParser(new StringReader(text)) { Delimiters = [delimiter.ToString()] };

        // The parser skips blank lines too, but does not report the line on which a row starts.
        foreach (var (number, _) in Lines(text))
        {
            string[] cells;
            try
            {
                cells = parser.ReadFields() ?? [];
            }
            catch (MalformedLineException)
            {
                throw Error(number, "a quote is not closed, or text follows the closing quote.");
            }

            if (Array.FindLastIndex(cells, static cell => cell.Length > 0) is >= 0 and var last)
            {
                yield return new Row(number, cells[..(last + 1)]);
            }
        }
    }

    private IEnumerable<(int Number, string Text)> Lines(string text)
    {
        using var reader = new StringReader(text);
        for (var number = 1; reader.ReadLine() is { } line; number++)
        {
            if (line.Length > MaxLineLength)
            {
                throw Error(number, $"the line is longer than the limit of {MaxLineLength} characters.");
            }

            if (!string.IsNullOrWhiteSpace(line))
            {
                yield return (number, line);
            }
        }
    }

    private CommandException Error(int line, string message) => new($"{path}, line {line}: {message}");

    private sealed record Row(int Line, string[] Cells);

    /// <summary>The index of each column, or -1 for a missing group column, and the number of columns.</summary>
    private sealed record Columns(int Group, int Topic, int Partition, int Offset, int Count);
}
