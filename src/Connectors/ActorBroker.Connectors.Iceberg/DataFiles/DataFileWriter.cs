using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.IO.Hashing;
using System.Text.RegularExpressions;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.DataFiles;

/// <summary>Builds a Parquet file of one row group in memory, and its description for a manifest. See docs/decisions/0055.</summary>
/// <param name="scratch">A buffer for one page, which a task's writers share.</param>
internal sealed partial class DataFileWriter(DataFileLayout layout, PageCodec codec, byte[]?[] partition, ArrayBufferWriter<byte> scratch)
{
    /// <summary>The usual size of a row group, at which a file is closed.</summary>
    public const long MaxBytes = 128 << 20;

    // The number changes if Merge can no longer read the pages.
    private const string CreatedBy = "actorbroker-iceberg version 1.0.0 (build 1)";
    private const int MaxOpenBytes = 2 << 20;
    private const int ColumnOverheadBytes = 256;
    private const int DefaultBoundLength = 16;

    private readonly ColumnChunk[] chunks = [.. layout.Columns.Select(column => new ColumnChunk(column, codec))];
    private long openBytes;
    private long rows;

    /// <summary>Gets the size of the compressed pages.</summary>
    public long Bytes { get; private set; }

    public long Rows => rows;

    public long MemoryBytes => chunks.Sum(static chunk => chunk.Bytes + chunk.Open.Capacity + ColumnOverheadBytes);

    /// <summary>Returns the id of a file's schema if its name shows that this class wrote it, otherwise null.</summary>
    public static int? SchemaIdOf(string path) =>
        OwnName().Match(path) is { Success: true } name ? int.Parse(name.Groups[1].Value, CultureInfo.InvariantCulture) : null;

    /// <summary>Appends a row, and returns its size.</summary>
    public int Append(ColumnBuffer[] row)
    {
        var size = 0;
        for (var i = 0; i < row.Length; i++)
        {
            size += chunks[i].Open.Append(row[i]);
        }

        rows++;
        CountOpen(size);
        return size;
    }

    /// <summary>Appends the rows of a file that this class wrote with the same layout.</summary>
    /// <exception cref="InvalidDataException">The file is damaged, or has another origin.</exception>
    public void Merge(byte[] file, long expectedRows)
    {
        var position = file.Length - 8 - BinaryPrimitives.ReadInt32LittleEndian(file.AsSpan()[^8..]);
        var footer = ThriftStruct.Read(file, ref position);
        if (footer[6] is not byte[] writer || !System.Text.Ascii.Equals(writer, CreatedBy) || footer.Number(3) != expectedRows
            || !footer.Children(2).Select(Shape).SequenceEqual(layout.Elements.Select(Shape)))
        {
            throw new InvalidDataException("The data file does not match its manifest entry.");
        }

        foreach (var (chunk, stored) in chunks.Zip(footer.Children(4).Single().Children(1).Select(static column => column.Child(3))))
        {
            var (page, source) = (new ColumnBuffer(chunk.Open.Column), new PageCodec((int)stored.Number(4)));
            for (position = (int)stored.Number(9); position < stored.Number(9) + stored.Number(7);)
            {
                var header = ThriftStruct.Read(file, ref position);
                var content = file.AsSpan(position, (int)header.Number(3));
                position += (int)Crc32.HashToUInt32(content) == header.Number(4)
                    ? content.Length
                    : throw new InvalidDataException("A page of the data file has a wrong checksum.");
                page.ReadPage(source.Decompress(content, (int)header.Number(2)), (int)header.Child(5).Number(1));
                CountOpen(chunk.Open.Append(page));
            }
        }

        rows += expectedRows;

        static string Shape(ThriftStruct element) => $"{element[1]} {element[2]} {element[3]} {element[9]}";
    }

    /// <summary>Compresses the open rows, and frees their buffers.</summary>
    public void Shrink()
    {
        Seal();
        Array.ForEach(chunks, static chunk => chunk.Open.Release());
    }

    /// <summary>Returns the file's content, and its row of <see cref="EntryIds"/>.</summary>
    /// <param name="property">Returns a property of the table.</param>
    public (List<byte[]> Content, AvroRow File) Finish(TableMetadata table, Func<string, string?> property)
    {
        Shrink();
        var (magic, offset, columns) = ("PAR1"u8.ToArray(), 4L, new List<ThriftStruct>());
        foreach (var chunk in chunks)
        {
            columns.Add(chunk.Describe(offset));
            offset += chunk.Bytes;
        }

        var uncompressed = columns.Sum(static column => column.Child(3).Number(6));
        var footer = new ThriftStruct
        {
            [1] = 1,
            [2] = layout.Elements.ToArray(),
            [3] = rows,
            [4] = new object[] { new ThriftStruct { [1] = columns.ToArray(), [2] = uncompressed, [3] = rows, [5] = 4L, [6] = Bytes } },
            [6] = CreatedBy,
            [7] = Array.ConvertAll(chunks, static _ => new ThriftStruct { [1] = new ThriftStruct() }),
        }.ToBytes();
        var file = new AvroRow
        {
            [EntryIds.Path] = table.DataPath(FormattableString.Invariant($"{Guid.NewGuid()}-ab{layout.SchemaId}.parquet")),
            [EntryIds.Format] = "PARQUET",
            [EntryIds.Partition] = ManifestFiles.ToRow(table.Spec, partition),
            [EntryIds.Records] = rows,
            [EntryIds.Bytes] = offset + footer.Length + 8,
            [EntryIds.SplitOffsets] = new List<object?> { 4L },
            [EntryIds.SortOrder] = 0L,
        };
        AddMetrics(file, property);
        return ([magic, .. chunks.SelectMany(static chunk => chunk.Segments), footer, SingleValue.Of(footer.Length), magic], file);
    }

    [GeneratedRegex(@"/[0-9a-f-]{36}-ab([0-9]{1,9})\.parquet$")]
    private static partial Regex OwnName();

    private void CountOpen(int size)
    {
        openBytes += size;
        if (openBytes >= MaxOpenBytes)
        {
            Seal();
        }
    }

    private void Seal()
    {
        Array.ForEach(chunks, chunk => chunk.Seal(scratch));
        (openBytes, Bytes) = (0, chunks.Sum(static chunk => chunk.Bytes));
    }

    /// <summary>As in Java, the fields of lists and maps have only a size.</summary>
    private void AddMetrics(AvroRow file, Func<string, string?> property)
    {
        var paths = layout.Schema.Flatten().ToDictionary(static column => column.Field.Id, static column => column.Path);
        foreach (var chunk in chunks)
        {
            var (column, id, kind) = (chunk.Open.Column, chunk.Open.Column.Field.Id, chunk.Open.Column.Field.Type.Kind);
            var mode =
                (property($"write.metadata.metrics.column.{paths.GetValueOrDefault(id)}") ?? property("write.metadata.metrics.default"))
                ?.Trim().ToUpperInvariant();
            Add(EntryIds.ColumnSizes, id, mode == "NONE" ? null : chunk.Bytes);
            if (mode == "NONE" || column.MaxRepetition > 0)
            {
                continue;
            }

            Add(EntryIds.ValueCounts, id, chunk.Count);
            Add(EntryIds.NullCounts, id, chunk.Nulls);
            Add(EntryIds.NaNCounts, id, kind is IcebergKind.Float or IcebergKind.Double ? chunk.NaNs : null);
            if (mode != "COUNTS" && chunk.Min is not null)
            {
                var length = mode == "FULL" ? int.MaxValue
                    : mode?.Split('(', ')') is [_, var text, _] && int.TryParse(text, out var given) && given > 0 ? given
                        : DefaultBoundLength;
                Add(EntryIds.LowerBounds, id, SingleValue.Truncate(kind, column.ToSingleValue(chunk.Min), length));
                Add(EntryIds.UpperBounds, id, SingleValue.TruncateUpward(kind, column.ToSingleValue(chunk.Max), length));
            }
        }

        void Add(int map, long id, object? value)
        {
            if (value is not null)
            {
                ((List<object?>)(file[map] ??= new List<object?>())).Add(
                    new AvroRow { [EntryIds.KeyOf(map)] = id, [EntryIds.KeyOf(map) + 1] = value });
            }
        }
    }
}
