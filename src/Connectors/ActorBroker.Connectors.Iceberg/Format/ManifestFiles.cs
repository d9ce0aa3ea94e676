using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;

namespace ActorBroker.Connectors.Iceberg.Format;

/// <summary>Encodes and decodes manifests and manifest lists. Rows use <see cref="ManifestIds"/> and <see cref="EntryIds"/>.</summary>
internal static class ManifestFiles
{
    private const long LegacyBlockBytes = 64 << 20;

    public static string PathOf(AvroRow manifest) => (string)manifest[ManifestIds.Path]!;

    public static AvroRow FileOf(AvroRow entry) => (AvroRow)entry[EntryIds.File]!;

    public static long ContentOf(AvroRow file) => file.Number(EntryIds.Content) ?? EntryIds.Data;

    /// <summary>Returns a column's lower or upper bound in a file, or null.</summary>
    public static byte[]? BoundOf(AvroRow file, int bounds, int fieldId) => (byte[]?)(file[bounds] as List<object?>)?.Cast<AvroRow>()
        .FirstOrDefault(bound => bound.Number(EntryIds.KeyOf(bounds)) == fieldId)?[EntryIds.KeyOf(bounds) + 1];

    /// <summary>Returns how many files of a manifest are in the table, or null if an old writer did not count them.</summary>
    public static long? LiveFiles(AvroRow manifest) => manifest.Number(ManifestIds.AddedFiles) + manifest.Number(ManifestIds.ExistingFiles);

    public static List<AvroRow> ReadList(byte[] content) =>
    [
        .. AvroRows.Read(content).Select(static manifest =>
        {
            // Version 1 has none of these.
            manifest[ManifestIds.Content] ??= 0L;
            manifest[ManifestIds.Sequence] ??= 0L;
            manifest[ManifestIds.MinSequence] ??= 0L;
            return manifest;
        }),
    ];

    public static byte[] WriteList(TableMetadata table, long snapshotId, long? parentId, List<AvroRow> manifests) =>
        AvroRows.Write(ManifestSchemas.OfList(table.FormatVersion), new()
        {
            ["snapshot-id"] = Text(snapshotId),
            ["parent-snapshot-id"] = parentId is { } parent ? Text(parent) : "null",
            ["sequence-number"] = Text(table.NextSequenceNumber),
            ["format-version"] = Text(table.FormatVersion),
        }, manifests);

    /// <summary>Returns a manifest's entries, with the values that they inherit from it.</summary>
    public static IEnumerable<AvroRow> ReadEntries(AvroRow manifest, byte[] content) => AvroRows.Read(content).Select(entry =>
    {
        entry[EntryIds.SnapshotId] ??= manifest[ManifestIds.SnapshotId];
        if (entry.Number(EntryIds.Status) == EntryIds.Added || manifest.Number(ManifestIds.Sequence) == 0)
        {
            entry[EntryIds.Sequence] ??= manifest[ManifestIds.Sequence];
            entry[EntryIds.FileSequence] ??= manifest[ManifestIds.Sequence];
        }

        return entry;
    });

    /// <summary>Returns a manifest for the table's current spec, and its row for a list, without sequence numbers.</summary>
    public static (byte[] Content, AvroRow Row) Write(TableMetadata table, string path, long snapshotId, List<AvroRow> entries)
    {
        var partitions = entries.ConvertAll(entry => PartitionOf(table.Spec, FileOf(entry)));
        foreach (var (file, partition) in entries.Select(FileOf).Zip(partitions))
        {
            // Encoding the values again widens those that were written for an older schema.
            file[EntryIds.Content] ??= EntryIds.Data;
            file[EntryIds.BlockBytes] = LegacyBlockBytes;
            file[EntryIds.Partition] = ToRow(table.Spec, partition);
        }

        var hasDeletes = entries.Exists(static entry => ContentOf(FileOf(entry)) != EntryIds.Data);
        var content = AvroRows.Write(ManifestSchemas.OfManifest(table.FormatVersion, table.Spec), new()
        {
            ["schema"] = table.SchemaJson.ToJsonString(),
            ["schema-id"] = Text(table.SchemaId),
            ["partition-spec"] = new JsonArray([.. table.Spec.Select(static field => field.ToJson())]).ToJsonString(),
            ["partition-spec-id"] = Text(table.SpecId),
            ["format-version"] = Text(table.FormatVersion),
            ["content"] = hasDeletes ? "deletes" : "data",
        }, entries);
        var byStatus = entries.ToLookup(static entry => entry.Number(EntryIds.Status));
        var row = new AvroRow
        {
            [ManifestIds.Path] = path,
            [ManifestIds.Length] = content.LongLength,
            [ManifestIds.SpecId] = (long)table.SpecId,
            [ManifestIds.Content] = hasDeletes ? 1L : 0L,
            [ManifestIds.SnapshotId] = snapshotId,
        };

        // A summary without bounds would mean that all values are null.
        var summaries = table.Spec.Select((field, i) => Summarize(field, partitions.Select(values => values[i]))).ToList<object?>();
        row[ManifestIds.Partitions] = summaries.Contains(null) ? null : summaries;
        Count(EntryIds.Added, ManifestIds.AddedFiles, ManifestIds.AddedRows);
        Count(EntryIds.Existing, ManifestIds.ExistingFiles, ManifestIds.ExistingRows);
        Count(EntryIds.Deleted, ManifestIds.DeletedFiles, ManifestIds.DeletedRows);
        return (content, row);

        void Count(long status, int files, int rows) =>
            (row[files], row[rows]) =
                (byStatus[status].LongCount(), byStatus[status].Sum(static entry => FileOf(entry).Number(EntryIds.Records)));
    }

    /// <summary>Returns a text that is equal for equal partitions.</summary>
    public static string KeyOf(byte[]?[] partition) =>
        string.Join(',', Array.ConvertAll(partition, static value => value is null ? "-" : Convert.ToBase64String(value)));

    /// <summary>Returns a file's partition, with each value as a <see cref="SingleValue"/>.</summary>
    public static byte[]?[] PartitionOf(PartitionField[] spec, AvroRow file) =>
        Array.ConvertAll(spec, field => (field.ResultType.Kind, ((AvroRow)file[EntryIds.Partition]!)[field.Id]) switch
        {
            (_, bool flag) => [flag ? (byte)1 : (byte)0],
            (IcebergKind.Int or IcebergKind.Date, long number) => SingleValue.Of((int)number),
            (_, long number) => SingleValue.Of(number),
            (IcebergKind.Float, double number) => SingleValue.Of(BitConverter.SingleToInt32Bits((float)number)),
            (_, double number) => SingleValue.Of(BitConverter.DoubleToInt64Bits(number)),
            (IcebergKind.Uuid, string text) => Guid.Parse(text).ToByteArray(bigEndian: true),
            (_, string text) => Encoding.UTF8.GetBytes(text),
            (IcebergKind.Decimal, byte[] bytes) => SingleValue.Of(SingleValue.ToUnscaled(bytes)),
            var (_, other) => (byte[]?)other,
        });

    public static AvroRow ToRow(PartitionField[] spec, byte[]?[] partition)
    {
        var row = new AvroRow();
        foreach (var (field, value) in spec.Zip(partition))
        {
            row[field.Id] = value is null ? null : field.ResultType.Kind switch
            {
                IcebergKind.Boolean => value[0] != 0,
                IcebergKind.Float or IcebergKind.Double => SingleValue.ToReal(value),
                IcebergKind.String => Encoding.UTF8.GetString(value),
                IcebergKind.Decimal => Padded(value, field.ResultType.FixedLength),
                IcebergKind.Uuid or IcebergKind.Fixed or IcebergKind.Binary => value,
                _ => SingleValue.ToInteger(value),
            };
        }

        return row;
    }

    public static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static byte[] Padded(byte[] unscaled, int length)
    {
        var bytes = new byte[length];
        SingleValue.Pad(unscaled, bytes);
        return bytes;
    }

    /// <summary>Returns null if readers disagree on the order of the values.</summary>
    private static AvroRow? Summarize(PartitionField field, IEnumerable<byte[]?> column)
    {
        var (kind, values) = (field.ResultType.Kind, column.ToList());
        var ordered = values.OfType<byte[]>().Where(value => !SingleValue.IsNaN(kind, value)).ToList();
        var order = Comparer<byte[]>.Create((left, right) => SingleValue.Compare(kind, left, right));
        return kind == IcebergKind.Uuid && ordered.DistinctBy(static uuid => SingleValue.UuidSigns(uuid)).Count() > 1 ? null : new()
        {
            [ManifestIds.ContainsNull] = values.Contains(null),
            [ManifestIds.ContainsNaN] = values.Exists(value => value is not null && SingleValue.IsNaN(kind, value)),
            [ManifestIds.LowerBound] = ordered.Min(order),
            [ManifestIds.UpperBound] = ordered.Max(order),
        };
    }
}
