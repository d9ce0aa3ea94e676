using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Outbox;

[IgnoredSettings("Debezium ignores it too. Use table.fields.additional.placement=type:header:eventType.", "table.field.event.type")]
internal sealed class TableOutboxOptions : OutboxOptions
{
    private string? keyField;

    public override string Prefix => "table";

    [Setting("table.field.event.id", "The column with the event's unique id, which becomes the header id.")]
    public override string IdField { get; init; } = "id";

    [Setting("table.field.event.key", "The column that becomes the key.")]
    public override string KeyField { get => keyField ?? PayloadIdField ?? "aggregateid"; init => keyField = value; }

    [Setting("table.field.event.payload.id", "The older setting for the key's column.", Importance = SettingImportance.Low)]
    public string? PayloadIdField { get; init; }

    [Setting("table.field.event.payload", "The column that becomes the value.")]
    public override string PayloadField { get; init; } = "payload";

    [Setting("table.field.event.timestamp", "The column that becomes the timestamp. The default is the time of capture.")]
    public override string? TimestampField { get; init; }

    [Setting("table.field.event.schema.version", "The column with the version of the value's schema, if the value is an envelope.",
        Importance = SettingImportance.Low)]
    public override string? VersionField { get; init; }

    [Setting("table.fields.additional.placement", "More columns, each as column:place or column:place:name. "
        + "The places are header, envelope and partition.", Importance = SettingImportance.High)]
    public override IReadOnlyList<string> AdditionalFields { get; init; } = [];

    [Setting("table.field.additional.missing", "Whether a missing additional column is an error. It is by default.",
        OneOf = ["error", "ignore"], Importance = SettingImportance.Low)]
    public string? MissingFields { get; init; }

    [Setting("table.fields.additional.error.on.missing", "The older setting for missing additional columns.",
        Importance = SettingImportance.Low)]
    public override bool RequiresAdditionalFields { get => MissingFields is null ? field : MissingFields == "error"; init; } = true;

    [Setting("table.op.invalid.behavior", "Whether an update of an outbox row is skipped and logged (warn, error) or fails (fatal).",
        Aliases = ["debezium.op.invalid.behavior"])]
    public override OutboxUpdateHandling Updates { get; init; }

    [Setting("table.expand.json.payload", "Whether a payload with a JSON object becomes a struct instead of a string.")]
    public bool ExpandsJson { get; init; }

    [Setting("table.json.payload.null.behavior", "Whether an expanded payload omits its null members, or has them as optional bytes.",
        OneOf = ["ignore", "optional_bytes"])]
    public string JsonNulls { get; init; } = "ignore";

    [Setting("table.json.payload.empty.array.behavior", "Whether an expanded payload omits its empty arrays, or has them as string arrays.",
        OneOf = ["ignore", "optional_string"])]
    public string JsonEmptyArrays { get; init; } = "ignore";

    [Setting("field.name.adjustment.mode", "How the names in an expanded payload are made valid for Avro.",
        Importance = SettingImportance.Low)]
    public NameAdjustment FieldNames { get; init; }
}

/// <summary>Turns each insert into an outbox table into the event that the row describes.</summary>
[Plugin("io.debezium.transforms.outbox.EventRouter")]
internal sealed class OutboxEventRouter : Transform<TableOutboxOptions>
{
    private OutboxRouting routing = null!;

    public override ConnectRecord? Apply(ConnectRecord record) => routing.Apply(record);

    protected override void Configure() => routing = new(Options, Context.Logger)
    {
        Expander = Options.ExpandsJson
            ? new(Options.JsonNulls == "optional_bytes", Options.JsonEmptyArrays == "optional_string", Options.FieldNames)
            : null,
    };
}
