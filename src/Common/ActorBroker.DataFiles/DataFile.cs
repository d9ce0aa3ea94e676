using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Model.Text;

namespace ActorBroker.DataFiles;

/// <summary>Reads a CSV, JSON or Parquet file of any size as JSON records. See docs/reference/input.md.</summary>
/// <remarks>All methods throw <see cref="DataFileException"/> for a file that cannot be read. Readings must not overlap.</remarks>
internal sealed partial class DataFile : IDisposable
{
    private const int MaxListedRows = 10;
    private const int MaxColumns = 10_000;

    private readonly DataFileOptions options;
    private readonly IRowSource source;
    private readonly Stream? decompressed;

    /// <param name="file">A seekable stream, which stays open.</param>
    /// <param name="onRow">Is called for each row of the reading that finds a CSV file's types. It may throw to cancel that.</param>
    public DataFile(Stream file, DataFileOptions options, Action? onRow = null)
    {
        var bytes = new DataBytes(file, options.Encoding);
        this.options = options;
        Format = options.Format is DataFormat.Csv or DataFormat.JsonLines && !bytes.IsParquet ? options.Format.Value : Detect(bytes);
        if (Format == DataFormat.Parquet && bytes.IsCompressed)
        {
            using var content = bytes.Open();
            decompressed = ScratchFile.CopyOf(content);
        }

        source = Format switch
        {
            DataFormat.Csv => new CsvRows(bytes, options, onRow ?? (static () => { })),
            DataFormat.Parquet => new ParquetRows(decompressed ?? file, options.MaxRowGroupBytes),
            _ => new JsonRows(bytes, options, isByLine: Format == DataFormat.JsonLines),
        };
    }

    public DataFormat Format { get; }

    /// <summary>Reads all rows from the start, including the bad ones.</summary>
    public async IAsyncEnumerable<DataRow> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var row in source.ReadAsync(cancellation))
        {
            cancellation.ThrowIfCancellationRequested();
            yield return row.Problem is null && (options.KeyColumn ?? options.TimestampColumn) is not null ? AddKeyAndTime(row) : row;
        }
    }

    /// <summary>Reads all rows, so that a caller can reject the file before it has written any.</summary>
    /// <param name="check">Is called for each good row, and returns a sentence if the caller cannot take it.</param>
    public async Task<DataSurvey> SurveyAsync(Func<DataRow, string?> check, CancellationToken cancellation)
    {
        var (columns, bad) = (new OrderedDictionary<string, DataTypes>(), new List<DataRow>());
        var (rowCount, badCount, areObjects) = (0L, 0L, true);
        long? oldestMs = null;
        await foreach (var row in ReadAsync(cancellation))
        {
            if ((row.Problem ?? check(row)) is not { } problem)
            {
                rowCount++;
                oldestMs = oldestMs < row.TimestampMs ? oldestMs : row.TimestampMs;
                areObjects &= row.Json[0] == '{';
                AddTypes(row.Json, columns);
            }
            else if (++badCount <= MaxListedRows)
            {
                bad.Add(DataRow.Bad(row.Line, problem));
            }
        }

        List<string> notes = [.. source.Notes];
        if (rowCount == 1 && Format == DataFormat.Json && columns.FirstOrDefault(static c => c.Value == DataTypes.Array).Key is { } list)
        {
            notes.Add($"The file is one object, and so one record. If '{TextInput.Excerpt(list, 40)}' has the rows, extract it first.");
        }

        return new([.. columns.Select(static column => new DataColumn(column.Key, column.Value))], rowCount, badCount, bad, notes)
        {
            IsTable = areObjects && columns.Count is > 0 and < MaxColumns,
            OldestTimestampMs = oldestMs,
        };
    }

    public void Dispose() => decompressed?.Dispose();

    [GeneratedRegex(@"\A(?>\s*(//|/\*|#|```)[^\r\n]*)+\s*(\{|\[\s*[{\[""])")]
    private static partial Regex JsonAfterComments();

    private static void AddTypes(byte[] json, OrderedDictionary<string, DataTypes> columns)
    {
        var reader = new Utf8JsonReader(json);
        for (var isObject = reader.Read() && json[0] == '{'; isObject && reader.Read() && reader.CurrentDepth == 1; reader.Skip())
        {
            var name = reader.GetString()!;
            reader.Read();
            var type = reader.TokenType switch
            {
                JsonTokenType.True or JsonTokenType.False => DataTypes.Boolean,
                JsonTokenType.Number => reader.TryGetInt64(out _) ? DataTypes.Integer : DataTypes.Number,
                JsonTokenType.String => DataTypes.String,
                JsonTokenType.StartArray => DataTypes.Array,
                JsonTokenType.StartObject => DataTypes.Object,
                _ => DataTypes.None,
            };
            if (columns.TryGetValue(name, out var known) || columns.Count < MaxColumns)
            {
                columns[name] = (known | type).HasFlag(DataTypes.Number) ? (known | type) & ~DataTypes.Integer : known | type;
            }
        }
    }

    /// <summary>An exact name goes before one in another case.</summary>
    private static JsonElement? Find(JsonElement row, string name) => row.ValueKind != JsonValueKind.Object ? null
        : row.TryGetProperty(name, out var exact) ? exact
        : row.EnumerateObject().Where(field => field.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            .Select(static field => (JsonElement?)field.Value).FirstOrDefault();

    private DataFormat Detect(DataBytes bytes) =>
        bytes.IsParquet && options.Format is null or DataFormat.Parquet ? DataFormat.Parquet
        : bytes.IsParquet || options.Format == DataFormat.Parquet
            ? throw new DataFileException($"The file is {(bytes.IsParquet ? "" : "not ")}Parquet.", nameof(options.Format))
        : options.Format is null && JsonAfterComments().IsMatch(bytes.Start)
            ? throw new DataFileException("The JSON starts with a comment or a Markdown fence. Remove those lines.")
        : options.Format is null && bytes.Start.AsSpan().TrimStart() is not ['{' or '[', ..] ? DataFormat.Csv
        : JsonRows.IsByLine(bytes, options.MaxRowBytes) ? DataFormat.JsonLines
        : DataFormat.Json;

    private DataRow AddKeyAndTime(DataRow row)
    {
        using var document = JsonDocument.Parse(row.Json);
        var (key, time) = (Select(options.KeyColumn), Select(options.TimestampColumn));
        var missing = options.KeyColumn is not null && key is null ? options.KeyColumn : time is null ? options.TimestampColumn : null;
        var timestampMs = time is null ? null : RowTime.Parse(time.Value.ToString());
        return missing is not null ? DataRow.Bad(row.Line, $"The row has no column '{missing}'.")
            : time is not null && timestampMs is not >= 0
                ? DataRow.Bad(row.Line, $"'{TextInput.Excerpt(time.Value.ToString(), 40)}' in the column '{options.TimestampColumn}' "
                    + "is not a time since 1970 such as 2026-01-31T12:00:00Z, or in Unix seconds or milliseconds.")
            : row with
            {
                Key = key?.ValueKind is JsonValueKind.String or JsonValueKind.Null ? key?.GetString() : key?.GetRawText(),
                TimestampMs = timestampMs,
            };

        JsonElement? Select(string? name) => name is null ? null : Find(document.RootElement, name);
    }
}
