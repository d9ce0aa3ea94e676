using System.Text.Json.Nodes;

namespace ActorBroker.Connectors.Iceberg.Format;

/// <summary>The field ids of a manifest list's rows.</summary>
internal static class ManifestIds
{
    public const int Path = 500, Length = 501, SpecId = 502, SnapshotId = 503, Content = 517, Sequence = 515, MinSequence = 516;
    public const int AddedFiles = 504, ExistingFiles = 505, DeletedFiles = 506, AddedRows = 512, ExistingRows = 513, DeletedRows = 514;
    public const int Partitions = 507, ContainsNull = 509, ContainsNaN = 518, LowerBound = 510, UpperBound = 511;
}

/// <summary>The field ids of a manifest's entries and their files, and the values of an entry's status.</summary>
internal static class EntryIds
{
    public const long Existing = 0, Added = 1, Deleted = 2;
    public const int Status = 0, SnapshotId = 1, File = 2, Sequence = 3, FileSequence = 4;
    public const int Content = 134, Path = 100, Format = 101, Partition = 102, Records = 103, Bytes = 104, BlockBytes = 105;
    public const int ColumnSizes = 108, ValueCounts = 109, NullCounts = 110, NaNCounts = 137, LowerBounds = 125, UpperBounds = 128;
    public const int SplitOffsets = 132, SortOrder = 140, ReferencedFile = 143;
    public const long Data = 0, PositionDeletes = 1, EqualityDeletes = 2;

    /// <summary>Returns the field id of a map's keys. That of its values is the next one.</summary>
    public static int KeyOf(int map) =>
        map switch { ColumnSizes => 117, ValueCounts => 119, NullCounts => 121, _ => map + 1 };
}

/// <summary>The Avro schemas of manifests and manifest lists, as the specification defines them.</summary>
internal static class ManifestSchemas
{
    public static string OfList(int version)
    {
        var summary = Record(
            "r508", Field(ManifestIds.ContainsNull, "contains_null", "boolean"),
                Optional(ManifestIds.ContainsNaN, "contains_nan", "boolean"),
            Optional(ManifestIds.LowerBound, "lower_bound", "bytes"), Optional(ManifestIds.UpperBound, "upper_bound", "bytes"));
        return Record(
            "manifest_file",
            Field(ManifestIds.Path, "manifest_path", "string"),
            Field(ManifestIds.Length, "manifest_length", "long"),
            Field(ManifestIds.SpecId, "partition_spec_id", "int"),
            version == 1 ? null : Field(ManifestIds.Content, "content", "int"),
            version == 1 ? null : Field(ManifestIds.Sequence, "sequence_number", "long"),
            version == 1 ? null : Field(ManifestIds.MinSequence, "min_sequence_number", "long"),
            Count(ManifestIds.SnapshotId, "added_snapshot_id", "long"),
            Count(ManifestIds.AddedFiles, "added_files_count", "int"),
            Count(ManifestIds.ExistingFiles, "existing_files_count", "int"),
            Count(ManifestIds.DeletedFiles, "deleted_files_count", "int"),
            Count(ManifestIds.AddedRows, "added_rows_count", "long"),
            Count(ManifestIds.ExistingRows, "existing_rows_count", "long"),
            Count(ManifestIds.DeletedRows, "deleted_rows_count", "long"),
            Optional(ManifestIds.Partitions, "partitions", List(508, summary)),
            Optional(519, "key_metadata", "bytes")).ToJsonString();

        JsonObject Count(int id, string name, string type) => version == 1 ? Optional(id, name, type) : Field(id, name, type);
    }

    public static string OfManifest(int version, PartitionField[] spec)
    {
        var partition = Record("r102", [.. spec.Select(static field =>
            Optional(field.Id, new IcebergField(field.Id, field.Name, field.Source, false).FileName, TypeOf(field.ResultType, field.Id)))]);
        var file = Record(
            "r2",
            version == 1 ? null : Field(EntryIds.Content, "content", "int"),
            Field(EntryIds.Path, "file_path", "string"),
            Field(EntryIds.Format, "file_format", "string"),
            Field(EntryIds.Partition, "partition", partition),
            Field(EntryIds.Records, "record_count", "long"),
            Field(EntryIds.Bytes, "file_size_in_bytes", "long"),
            version == 1 ? Field(EntryIds.BlockBytes, "block_size_in_bytes", "long") : null,
            Map(EntryIds.ColumnSizes, "column_sizes", "long"),
            Map(EntryIds.ValueCounts, "value_counts", "long"),
            Map(EntryIds.NullCounts, "null_value_counts", "long"),
            Map(EntryIds.NaNCounts, "nan_value_counts", "long"),
            Map(EntryIds.LowerBounds, "lower_bounds", "bytes"),
            Map(EntryIds.UpperBounds, "upper_bounds", "bytes"),
            Optional(131, "key_metadata", "bytes"),
            Optional(EntryIds.SplitOffsets, "split_offsets", List(133, "long")),
            version == 1 ? null : Optional(135, "equality_ids", List(136, "int")),
            Optional(EntryIds.SortOrder, "sort_order_id", "int"));
        return Record(
            "manifest_entry",
            Field(EntryIds.Status, "status", "int"),
            version == 1 ? Field(EntryIds.SnapshotId, "snapshot_id", "long") : Optional(EntryIds.SnapshotId, "snapshot_id", "long"),
            version == 1 ? null : Optional(EntryIds.Sequence, "sequence_number", "long"),
            version == 1 ? null : Optional(EntryIds.FileSequence, "file_sequence_number", "long"),
            Field(EntryIds.File, "data_file", file)).ToJsonString();
    }

    private static JsonNode TypeOf(IcebergType type, int id) => type.Kind switch
    {
        IcebergKind.Binary => "bytes",
        IcebergKind.Date => new JsonObject { ["type"] = "int", ["logicalType"] = "date" },
        IcebergKind.Time => new JsonObject { ["type"] = "long", ["logicalType"] = "time-micros" },
        IcebergKind.Timestamp or IcebergKind.Timestamptz => new JsonObject
        {
            ["type"] = "long", ["logicalType"] = "timestamp-micros", ["adjust-to-utc"] = type.Kind == IcebergKind.Timestamptz,
        },
        IcebergKind.Fixed => new JsonObject { ["type"] = "fixed", ["name"] = $"fixed_{id}", ["size"] = type.Size },
        IcebergKind.Uuid => new JsonObject { ["type"] = "fixed", ["name"] = $"uuid_{id}", ["size"] = 16, ["logicalType"] = "uuid" },
        IcebergKind.Decimal => new JsonObject
        {
            ["type"] = "fixed", ["name"] = $"decimal_{id}", ["size"] = type.FixedLength, ["logicalType"] = "decimal",
            ["precision"] = type.Size, ["scale"] = type.Scale,
        },
        _ => type.ToString(),
    };

    private static JsonObject Record(string name, params JsonNode?[] fields) =>
        new() { ["type"] = "record", ["name"] = name, ["fields"] = new JsonArray([.. fields.OfType<JsonNode>()]) };

    private static JsonObject Field(int id, string name, JsonNode type) => new() { ["name"] = name, ["type"] = type, ["field-id"] = id };

    private static JsonObject Optional(int id, string name, JsonNode type) =>
        new() { ["name"] = name, ["type"] = new JsonArray("null", type), ["default"] = null, ["field-id"] = id };

    private static JsonObject List(int id, JsonNode items) => new() { ["type"] = "array", ["items"] = items, ["element-id"] = id };

    private static JsonObject Map(int id, string name, string values)
    {
        var key = EntryIds.KeyOf(id);
        var pair = Record($"k{key}_v{key + 1}", Field(key, "key", "int"), Field(key + 1, "value", values));
        return Optional(id, name, new JsonObject { ["type"] = "array", ["items"] = pair, ["logicalType"] = "map" });
    }
}
