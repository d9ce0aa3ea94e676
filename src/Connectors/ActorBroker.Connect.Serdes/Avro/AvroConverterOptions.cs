namespace ActorBroker.Connect.Serdes;

[FixedSetting("discard.type.doc.default", "false")]
internal sealed class AvroConverterOptions : RegistryConverterOptions
{
    [Setting("connect.meta.data", "Whether connect.* properties carry what Avro cannot express.")]
    public bool ConnectMetaData { get; init; } = true;

    [Setting("enhanced.avro.schema.support", "Whether enums stay enums, and the fields of unions have full names.")]
    public bool EnhancedSchemaSupport { get; init; }

    [Setting("allow.optional.map.keys", "Whether a map with optional string keys becomes an Avro map.")]
    public bool AllowOptionalMapKeys { get; init; }

    [Setting("scrub.invalid.names", "Whether invalid characters in names are replaced rather than rejected.")]
    public bool ScrubInvalidNames { get; init; }
}
