using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Transforms;

internal class UnwrapOptions
{
    [Setting("delete.tombstone.handling.mode", "What becomes of a delete and its tombstone. The default is tombstone.",
        OneOf = ["drop", "tombstone", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone"])]
    public string? Mode { get; init; }

    [Setting("delete.handling.mode", "The older setting for deletes.", OneOf = ["drop", "rewrite", "none"])]
    public string? LegacyMode { get; init; }

    [Setting("drop.tombstones", "The older setting for tombstones.")]
    public bool? DropTombstones { get; init; }

    [Setting("add.fields", "Fields of the envelope to add to the value, each as field or field:name.")]
    public IReadOnlyList<string> Fields { get; init; } = [];

    [Setting("add.fields.prefix", "Starts the names of the added fields.")]
    public string FieldPrefix { get; init; } = "__";

    [Setting("add.source.fields", "The older setting for fields of the envelope's source.", Importance = SettingImportance.Low)]
    public IReadOnlyList<string> SourceFields { get; init; } = [];

    [Setting("operation.header", "The older setting that adds the operation as the header __debezium-operation.",
        Importance = SettingImportance.Low)]
    public bool HasOperationHeader { get; init; }

    [Setting("add.headers", "Fields of the envelope to add as headers, each as field or field:name.")]
    public IReadOnlyList<string> Headers { get; init; } = [];

    [Setting("add.headers.prefix", "Starts the names of the added headers.")]
    public string HeaderPrefix { get; init; } = "__";

    [Setting("route.by.field", "The column whose value becomes the topic.")]
    public string RouteField { get; init; } = "";

    [Setting("drop.fields.header.name", "A header that lists the fields to remove, as ExtractChangedRecordState writes it.",
        Importance = SettingImportance.Low)]
    public string DroppedFieldsHeader { get; init; } = "";

    [Setting("drop.fields.from.key", "Whether those fields are removed from the key too.", Importance = SettingImportance.Low)]
    public bool DropsKeyFields { get; init; }

    [Setting("drop.fields.keep.schema.compatible", "Whether required fields stay.", Importance = SettingImportance.Low)]
    public bool KeepsRequiredFields { get; init; } = true;

    [Setting("replace.null.with.default", "Whether the rewrite modes replace a null with the column's default.")]
    public bool? ReplaceNullWithDefault { get; init; }

    /// <summary>Gets whether the tombstone after a delete is kept.</summary>
    public bool KeepsTombstones => Mode is null ? DropTombstones == false : Mode == "rewrite-with-tombstone";

    /// <summary>Returns what becomes of a delete, from the current setting or the older ones.</summary>
    public string DeleteMode(string fallback) => Mode ?? LegacyMode ?? (DropTombstones is null ? fallback : "drop");

    public EnvelopeField[] ParseFields() =>
    [
        .. Fields.Select(entry => EnvelopeField.Parse("add.fields", entry, FieldPrefix))
            .Concat(SourceFields.Select(static name => new EnvelopeField("source", name, "__" + name))).Distinct(),
    ];

    public EnvelopeField[] ParseHeaders() =>
    [
        .. Headers.Select(entry => EnvelopeField.Parse("add.headers", entry, HeaderPrefix)),
        .. HasOperationHeader ? [new(null, "op", "__debezium-operation")] : Array.Empty<EnvelopeField>(),
    ];
}
