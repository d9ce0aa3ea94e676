using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Outbox;
using ActorBroker.Connectors.MongoDb.Bson;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Transforms;

internal sealed class CollectionOutboxOptions : OutboxOptions
{
    public override string Prefix => "collection";

    [Setting("collection.field.event.id", "The field with the event's unique id, which becomes the header id.")]
    public override string IdField { get; init; } = "_id";

    [Setting("collection.field.event.key", "The field that becomes the key.", Aliases = ["collection.field.event.payload.id"])]
    public override string KeyField { get; init; } = "aggregateid";

    [Setting("collection.field.event.payload", "The field that becomes the value.")]
    public override string PayloadField { get; init; } = "payload";

    [Setting("collection.field.event.timestamp",
        "The date, or milliseconds, that becomes the timestamp. The default is the time of capture.")]
    public override string? TimestampField { get; init; }

    [Setting("collection.field.event.schema.version", "The field with the version of the value's schema, if the value is an envelope.",
        Importance = SettingImportance.Low)]
    public override string? VersionField { get; init; }

    [Setting("collection.fields.additional.placement",
        "More fields, each as field:place or field:place:name. The places are header, envelope and partition.", Importance =
            SettingImportance.High)]
    public override IReadOnlyList<string> AdditionalFields { get; init; } = [];

    [Setting("collection.op.invalid.behavior", "Whether an update of an event is skipped and logged (warn, error) or fails (fatal).")]
    public override OutboxUpdateHandling Updates { get; init; }

    [Setting("collection.expand.json.payload", "Whether a payload that is a document becomes a struct instead of JSON text.")]
    public bool ExpandsPayload { get; init; }

    [Setting("field.name.adjustment.mode", "How the names in an expanded payload are made valid for Avro.",
        Importance = SettingImportance.Low)]
    public NameAdjustment FieldNames { get; init; }
}

/// <summary>Turns each insert into an outbox collection into the event that the document describes.</summary>
[Plugin("io.debezium.connector.mongodb.transforms.outbox.MongoEventRouter")]
internal sealed class MongoEventRouter : Transform<CollectionOutboxOptions>
{
    private readonly ExtendedJsonWriter payloads = new(JsonDialect.Payload);
    private OutboxRouting routing = null!;
    private DocumentStructs structs = null!;
    private HashSet<string?> used = [];

    public override ConnectRecord? Apply(ConnectRecord record) => routing.Apply(record);

    protected override void Configure()
    {
        routing = new(Options, Context.Logger) { ReadRow = ReadEvent };
        structs = new(arraysAsDocuments: false, Options.FieldNames);
        used =
        [
            Options.IdField, Options.KeyField, Options.PayloadField, Options.TimestampField, Options.VersionField, Options.RouteField,
            Options.SpanContextField, .. Options.AdditionalFields.Select(static entry => entry.Split(':')[0].Trim()),
        ];
    }

    private ConnectStruct? ReadEvent(ConnectStruct envelope)
    {
        if (ExtractNewDocumentState.DocumentIn(envelope, "after") is not { } document)
        {
            return null;
        }

        // A field that the event does not use needs no schema, so it cannot fail. Its name stays for the error about a missing field.
        foreach (var name in document.Names.Where(name => !used.Contains(name)).ToList())
        {
            document[name] = BsonNull.Value;
        }

        if (!Options.ExpandsPayload && document.GetValue(Options.PayloadField, null) is BsonDocument payload)
        {
            document[Options.PayloadField] = payloads.Write(new RawDocument(BsonCodec.Encode(payload)));
        }

        if (Options.TimestampField is { } field && document.GetValue(field, null) is BsonInt64 or BsonInt32 or BsonDouble)
        {
            document[field] = new BsonDateTime(document[field].ToInt64());
        }

        return structs.Convert(document, "io.debezium.data.Json");
    }
}
