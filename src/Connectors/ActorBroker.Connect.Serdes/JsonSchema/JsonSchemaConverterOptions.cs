namespace ActorBroker.Connect.Serdes;

[FixedSetting("json.oneof.for.nullables", "true")]
[FixedSetting("json.schema.spec.version", "draft_7")]
[FixedSetting("json.write.dates.iso8601", "false")]
[FixedSetting("json.indent.output", "false")]
[FixedSetting("ignore.modern.dialects", "false")]
[FixedSetting("flatten.singleton.unions", "true")]
[FixedSetting("preserve.additional.properties", "false")]
[FixedSetting("json.envelope.detection", "false")]
[RejectedSettings("Remove it.", "json.default.property.inclusion")]
internal sealed class JsonSchemaConverterOptions : RegistryConverterOptions
{
    [Setting("object.additional.properties", "Whether generated object schemas allow other properties.")]
    public bool AllowsAdditionalProperties { get; init; } = true;

    [Setting("use.optional.for.nonrequired", "Whether properties that are not required become optional fields.")]
    public bool OptionalForNonRequired { get; init; }

    [Setting("decimal.format", "How Decimals are written. Both forms are read.", OneOf = ["BASE64", "NUMERIC"])]
    public string DecimalFormat { get; init; } = "BASE64";

    [Setting("json.fail.invalid.schema", "Whether each payload is validated against its JSON Schema.")]
    public bool Validates { get; init; }
}
