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

    /// <summary>The property with each <see cref="IcebergType.Unit"/>, by the column's path.</summary>
    public const string UnitsProperty = "actorbroker.column-units";

    /// <summary>The property that marks a table whose types the sink took from records.</summary>
    public const string InferredProperty = "actorbroker.inferred-types";

    public TableMetadata(JsonObject json)
    {
        Json = json;
        if (FormatVersion is not (1 or 2))
        {
            throw new NotSupportedException($"The table at {Location} has format version {FormatVersion}. Only 1 and 2 are supported.");
        }

        SchemaJson = FindSchema(SchemaId) ?? json["schema"]!;
        var units = JsonNode.Parse(Property(UnitsProperty) ?? "{}")!;
        Schema = IcebergType.Parse(SchemaJson).Map((path, field) => field.Type.Kind is IcebergKind.Int or IcebergKind.Long
            ? field with { Type = field.Type with { Unit = (string?)units[path] } }
            : field);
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

    public IEnumerable<int> IdentifierIds => (SchemaJson["identifier-field-ids"]?.AsArray() ?? []).Select(static id => (int)id!);

    public static string FormatUnits(IcebergType schema) => new JsonObject(schema.Descendants()
        .Where(static column => column.Field.Type.Unit is not null).DistinctBy(static column => column.Path)
        .Select(static column => KeyValuePair.Create(column.Path, (JsonNode?)column.Field.Type.Unit))).ToJsonString();

    /// <summary>Returns a view without snapshots, for writing the files of another partition spec.</summary>
    public TableMetadata WithSpec(int specId) => specId == SpecId ? this : View(json => json["default-spec-id"] = specId);

    /// <summary>Returns a view without snapshots, for writing the files of the table's next schema.</summary>
    public TableMetadata WithSchema(IcebergType wanted) => View(json =>
    {
        var lastId = Math.Max(LastColumnId, wanted.Descendants().Max(static column => column.Field.Id));
        var schema = wanted.AssignIds(() => ++lastId);
        var identifiers = Schema.Flatten().Where(column => IdentifierIds.Contains(column.Field.Id)).Select(static column => column.Path);
        var added = schema.ToJson();
        added["schema-id"] = Items("schemas").Select(static old => (int)old["schema-id"]!).DefaultIfEmpty().Max() + 1;
        added["identifier-field-ids"] = new JsonArray(
            [.. schema.Flatten().Where(one => IdentifierIds.Contains(one.Field.Id) || identifiers.Contains(one.Path))
                .Select(static one => (JsonNode)one.Field.Id)]);
        json["schemas"] = new JsonArray(added);
        json["current-schema-id"] = (int)added["schema-id"]!;
        json["last-column-id"] = lastId;
        (json["properties"] ??= new JsonObject())[UnitsProperty] = FormatUnits(schema);
    });

    public IEnumerable<JsonNode> Items(string name) => (Json[name] as JsonArray ?? []).OfType<JsonNode>();

    public JsonNode? FindSchema(int id) => Items("schemas").FirstOrDefault(schema => (int?)schema["schema-id"] == id);

    /// <summary>Returns whether an earlier version's field ids are valid. They are not after a rollback or a rewrite.</summary>
    public bool HasSchemaOf(TableMetadata earlier) => (SchemaId == earlier.SchemaId ? SchemaJson : FindSchema(earlier.SchemaId)) is { } json
        && JsonNode.DeepEquals(IcebergType.Parse(json).ToJson(), earlier.Schema.ToJson()) && !earlier.Schema.MissingFrom(Schema).Any();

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

    private TableMetadata View(Action<JsonObject> change)
    {
        var json = new JsonObject(Json.Where(static entry => entry.Key is not ("snapshots" or "snapshot-log" or "metadata-log"))
            .Select(static entry => KeyValuePair.Create(entry.Key, entry.Value?.DeepClone())));
        change(json);
        return new(json);
    }
}
