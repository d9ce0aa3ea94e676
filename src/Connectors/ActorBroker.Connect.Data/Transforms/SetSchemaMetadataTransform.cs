namespace ActorBroker.Connect.Data.Transforms;

internal sealed class SetSchemaMetadataOptions : NullReplacingOptions
{
    [Setting("schema.name", "The schema's new name.", Importance = SettingImportance.High)]
    public string? Name { get; init; }

    [Setting("schema.version", "The schema's new version.", Importance = SettingImportance.High)]
    public int? Version { get; init; }
}

internal abstract class SetSchemaMetadataTransform(bool isKey) : DataTransform<SetSchemaMetadataOptions>(isKey)
{
    private ConnectSchemaCache<StructProjection> projections = null!;

    public override ConnectRecord Apply(ConnectRecord record) => Read(record) switch
    {
        (null, null) => record,
        (not null, ConnectStruct input) => Replace(record, projections.Get(input.Schema).Apply(input, Options.UseDefaults)),
        ({ Type: ConnectType.Struct } schema, var value) => Replace(record, new ConnectData(projections.Get(schema).Schema, value)),
        _ => throw new ConnectDataException("SetSchemaMetadata needs data with a struct schema. Check the converter."),
    };

    protected override void Configure()
    {
        TransformSettings.Require(Options is not { Name: null, Version: null }, "schema.name", "Set schema.name, schema.version or both.");
        projections = new(schema =>
            StructProjection.ByName(
                schema with { Name = Options.Name ?? schema.Name, Version = Options.Version ?? schema.Version }, schema));
    }
}

[Plugin("org.apache.kafka.connect.transforms.SetSchemaMetadata$Key")]
internal sealed class SetSchemaMetadataKey() : SetSchemaMetadataTransform(isKey: true);

[Plugin("org.apache.kafka.connect.transforms.SetSchemaMetadata$Value")]
internal sealed class SetSchemaMetadataValue() : SetSchemaMetadataTransform(isKey: false);
