using System.Globalization;
using System.Text.Json.Nodes;

namespace ActorBroker.Connectors.Iceberg.Format;

/// <summary>A snapshot in a table's metadata.</summary>
internal sealed class TableSnapshot(JsonNode json)
{
    public long Id { get; } = (long)json["snapshot-id"]!;

    public long? ParentId => (long?)json["parent-snapshot-id"];

    public long TimestampMs => (long)json["timestamp-ms"]!;

    public string ManifestList => (string?)json["manifest-list"]
        ?? throw new NotSupportedException($"The snapshot {Id} has no manifest list. Append to the table with another engine first.");

    public string? Summary(string key) => (string?)json["summary"]?[key];
}

/// <summary>One version of a table's metadata. The JSON must not be changed.</summary>
internal sealed class TableMetadata
{
    public const string MainBranch = "main";

    public TableMetadata(JsonObject json)
    {
        Json = json;
        if (FormatVersion is not (1 or 2))
        {
            throw new NotSupportedException($"The table at {Location} has format version {FormatVersion}. Only 1 and 2 are supported.");
        }

        SchemaJson = FindSchema(SchemaId) ?? json["schema"]!;
        Schema = IcebergType.Parse(SchemaJson);
        var fields = Items("partition-specs").FirstOrDefault(spec => (int)spec["spec-id"]! == SpecId)?["fields"] ?? json["partition-spec"];
        Spec = [.. (fields?.AsArray() ?? []).Select((field, index) => PartitionField.Parse(field!, index, Schema))];
        Snapshots = Items("snapshots").Select(static snapshot => new TableSnapshot(snapshot)).ToDictionary(static snapshot => snapshot.Id);
    }

    public JsonObject Json { get; }

    public int FormatVersion => (int)Json["format-version"]!;

    public string? Uuid => (string?)Json["table-uuid"];

    public string Location => ((string)Json["location"]!).TrimEnd('/');

    public int SchemaId => (int?)Json["current-schema-id"] ?? 0;

    public JsonNode SchemaJson { get; }

    public IcebergType Schema { get; }

    public int LastColumnId => (int)Json["last-column-id"]!;

    public int SpecId => (int?)Json["default-spec-id"] ?? 0;

    public PartitionField[] Spec { get; }

    public long NextSequenceNumber => FormatVersion == 1 ? 0 : ((long?)Json["last-sequence-number"] ?? 0) + 1;

    public Dictionary<long, TableSnapshot> Snapshots { get; }

    /// <summary>Gets the branches and tags.</summary>
    public JsonObject Refs => Json["refs"] as JsonObject ?? [];

    public IEnumerable<JsonNode> Items(string name) => (Json[name] as JsonArray ?? []).OfType<JsonNode>();

    public JsonNode? FindSchema(int id) => Items("schemas").FirstOrDefault(schema => (int?)schema["schema-id"] == id);

    /// <summary>Returns whether an earlier version's field ids are valid. They are not if its schema change was undone.</summary>
    public bool HasSchemaOf(TableMetadata earlier) => (SchemaId == earlier.SchemaId ? SchemaJson : FindSchema(earlier.SchemaId)) is { } json
        && JsonNode.DeepEquals(IcebergType.Parse(json).ToJson(), earlier.Schema.ToJson());

    public string? Property(string name) => (string?)Json["properties"]?[name];

    public long? Number(string property) => long.TryParse(Property(property), CultureInfo.InvariantCulture, out var number) ? number : null;

    public bool IsDisabled(string property) => "false".Equals(Property(property), StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the snapshot of a branch or a tag, or null.</summary>
    public TableSnapshot? Head(string name) =>
        ((long?)Refs[name]?["snapshot-id"] ?? (name == MainBranch ? (long?)Json["current-snapshot-id"] : null)) is { } id
            ? Snapshots.GetValueOrDefault(id)
            : null;

    /// <summary>Returns the head of a branch and its ancestors that have not expired, newest first.</summary>
    public IEnumerable<TableSnapshot> History(string branch)
    {
        var snapshot = Head(branch);
        for (var left = Snapshots.Count; snapshot is not null && left > 0; left--)
        {
            yield return snapshot;
            snapshot = snapshot.ParentId is { } parent ? Snapshots.GetValueOrDefault(parent) : null;
        }
    }

    public string DataPath(string file) => $"{Property("write.data.path")?.TrimEnd('/') ?? Location + "/data"}/{file}";

    public string MetadataPath(string file) => $"{Property("write.metadata.path")?.TrimEnd('/') ?? Location + "/metadata"}/{file}";
}
