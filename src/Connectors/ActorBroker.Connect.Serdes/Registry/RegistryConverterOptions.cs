namespace ActorBroker.Connect.Serdes;

/// <summary>The settings that Confluent's three converters share.</summary>
[FixedSetting("generalized.sum.type.support", "false")]
[FixedSetting("context.name.strategy", "io.confluent.kafka.serializers.context.NullContextNameStrategy",
    Advice = "Add /contexts/NAME to schema.registry.url.")]
[FixedSetting("key.schema.id.serializer", SchemaIds + "PrefixSchemaIdSerializer")]
[FixedSetting("value.schema.id.serializer", SchemaIds + "PrefixSchemaIdSerializer")]
[FixedSetting("key.schema.id.deserializer", SchemaIds + "PrefixSchemaIdDeserializer", SchemaIds + "DualSchemaIdDeserializer")]
[FixedSetting("value.schema.id.deserializer", SchemaIds + "PrefixSchemaIdDeserializer", SchemaIds + "DualSchemaIdDeserializer")]
[FixedSetting("subject.name.strategy.type", "TOPIC", Advice = "Use key.subject.name.strategy and value.subject.name.strategy.")]
[FixedSetting("validation.rules.execution", "DISABLED")]
[FixedSetting("propagate.schema.tags", "false")]
[RejectedSettings("Data contract rules are not run.", "rule.executors*", "rule.actions*")]
[RejectedSettings("Use use.schema.id or use.latest.version.", "use.schema.guid", "use.latest.with.metadata")]
[IgnoredSettings(IgnoreReasons.Jvm, "specific.*", "schema.reflection", "avro.reflection.allow.null", "avro.use.logical.type.converters",
    "avro.remove.java.properties", "derive.type", "json.key.type", "json.value.type", "json.fail.unknown.properties", "type.property")]
internal class RegistryConverterOptions : RegistryConnectionOptions
{
    public const string ByTopic = "io.confluent.kafka.serializers.subject.TopicNameStrategy";
    public const string ByRecord = "io.confluent.kafka.serializers.subject.RecordNameStrategy";
    public const string ByTopicAndRecord = "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy";

    private const string SchemaIds = "io.confluent.kafka.serializers.schema.id.";

    [Setting("auto.register.schemas", "Whether schemas are registered. Otherwise they must be in the registry already.")]
    public bool AutoRegister { get; init; } = true;

    [Setting("normalize.schemas", "Whether the registry normalizes schemas before it compares them.")]
    public bool Normalize { get; init; }

    [Setting("use.schema.id", "The id of the schema to write with, if auto.register.schemas is false.", Min = -1)]
    public int SchemaId { get; init; } = -1;

    [Setting("id.compatibility.strict", "Whether use.schema.id must be backward compatible with the record's schema.")]
    public bool ChecksSchemaId { get; init; } = true;

    [Setting("use.latest.version", "Whether to write with the subject's latest schema, if auto.register.schemas is false.")]
    public bool UseLatest { get; init; }

    [Setting("latest.compatibility.strict", "Whether the latest schema must be backward compatible with the record's schema.")]
    public bool ChecksLatest { get; init; } = true;

    [Setting("latest.cache.ttl.sec", "The seconds after which the latest schema is fetched again, or -1 for never.", Min = -1)]
    public int LatestTtlSeconds { get; init; } = -1;

    [Setting("key.subject.name.strategy", "How the subjects of keys are named.", OneOf = [ByTopic, ByRecord, ByTopicAndRecord])]
    public string KeyStrategy { get; init; } = ByTopic;

    [Setting("value.subject.name.strategy", "How the subjects of values are named.", OneOf = [ByTopic, ByRecord, ByTopicAndRecord])]
    public string ValueStrategy { get; init; } = ByTopic;

    [Setting("ignore.default.for.nullables", "Whether a null optional field stays null. If unset, it does only in change events.")]
    public bool? IgnoreDefaultForNullables { get; init; }

    [Setting("schemas.cache.config", "The number of schemas to cache.",
        Min = 1, Aliases = ["schemas.cache.size", "max.schemas.per.subject"])]
    public int CacheSize { get; init; } = 1000;
}
