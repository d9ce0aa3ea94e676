using ActorBroker.Connect;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>The <c>document.id.strategy</c> of a topic.</summary>
internal sealed class DocumentIdStrategy
{
    private readonly string name;
    private readonly PositionIds ids;
    private readonly bool isBinaryUuid;
    private readonly DocumentProjection? projection;

    public DocumentIdStrategy(MongoSinkOptions options, PositionIds ids)
    {
        (name, this.ids, isBinaryUuid) = (MongoSinkOptions.SimpleName(options.IdStrategy), ids, options.UuidFormat == "binary");
        projection = name switch
        {
            "PartialKeyStrategy" => Partial("key", options.IdKeyProjection, options.KeyProjection, options.IdKeyFields, options.KeyFields),
            "PartialValueStrategy" =>
                Partial("value", options.IdValueProjection, options.ValueProjection, options.IdValueFields, options.ValueFields),
            _ => null,
        };
    }

    public bool IsPartial => projection is not null;

    /// <summary>Gets whether the id depends only on the key, so that a tombstone has it too.</summary>
    public bool UsesKey => name.Contains("Key", StringComparison.Ordinal);

    public BsonValue IdOf(SinkDocuments record) => name switch
    {
        "BsonOidStrategy" => ids.ObjectIdOf(record.Record),
        "UuidStrategy" => isBinaryUuid ? ToBinary(ids.UuidOf(record.Record)) : ids.UuidOf(record.Record).ToString(),
        "KafkaMetaDataStrategy" => $"{record.Record.Record.Topic}#{record.Record.Origin.Partition}#{record.Record.Offset}",
        "ProvidedInKeyStrategy" or "ProvidedInValueStrategy" => Provided(record),
        "UuidProvidedInKeyStrategy" or "UuidProvidedInValueStrategy" => Provided(record) switch
        {
            BsonBinaryData { SubType: BsonBinarySubType.UuidStandard or BsonBinarySubType.UuidLegacy } uuid => uuid,
            BsonString text when Guid.TryParseExact(text.Value, text.Value.Length == 32 ? "N" : "D", out var uuid) => ToBinary(uuid),
            _ => throw new ConnectDataException($"The _id is not a UUID, which {name} requires."),
        },
        _ => Selected(record),
    };

    private static BsonValue ToBinary(Guid uuid) => new BsonBinaryData(uuid, GuidRepresentation.Standard);

    private static DocumentProjection Partial(
        string part, string type, string fallbackType, IReadOnlyList<string> fields, IReadOnlyList<string> fallbackFields) =>
        (type.Length > 0 ? type : fallbackType) is not "none" and var chosen
            ? new(chosen is "allowlist" or "whitelist", fields.Count > 0 ? fields : fallbackFields)
            : throw new PluginSettingsException($"document.id.strategy.partial.{part}.projection.type", "Expected allowlist or blocklist.");

    private BsonValue Provided(SinkDocuments record) =>
        (UsesKey ? record.Key : record.Value)?.GetValue(DocumentWrites.Id, null) is { IsBsonNull: false } id
            ? id
            : throw new ConnectDataException($"The {(UsesKey ? "key" : "value")} has no _id, which {name} requires.");

    // An empty id would make all such records overwrite each other.
    private BsonDocument Selected(SinkDocuments record)
    {
        var id = (UsesKey ? record.Key : record.Value)?.DeepClone().AsBsonDocument ?? [];
        projection?.Apply(id);
        return id.ElementCount > 0
            ? id : throw new ConnectDataException($"The record has none of the fields from which {name} builds the _id.");
    }
}
