namespace ActorBroker.Connect.Data.Transforms;

internal sealed class HoistFieldOptions
{
    [Setting("field", "The name of the field in which to wrap the key or value.")]
    public required string Field { get; init; }
}

internal abstract class HoistFieldTransform(bool isKey) : DataTransform<HoistFieldOptions>(isKey)
{
    private ConnectSchemaCache<ConnectSchema> schemas = null!;

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var (schema, value) = Read(record);
        return schema is null
            ? Replace(record, new ConnectData(null, new ConnectMap(1) { [Options.Field] = value }))
            : Replace(record, new ConnectStruct(schemas.Get(schema)) { [0] = value });
    }

    protected override void Configure() => schemas = new(schema => ConnectSchema.Struct([new(Options.Field, schema)]));
}

[Plugin("org.apache.kafka.connect.transforms.HoistField$Key")]
internal sealed class HoistFieldKey() : HoistFieldTransform(isKey: true);

[Plugin("org.apache.kafka.connect.transforms.HoistField$Value")]
internal sealed class HoistFieldValue() : HoistFieldTransform(isKey: false);
