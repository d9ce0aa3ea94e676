namespace ActorBroker.Connect.Data.Transforms;

internal sealed class ValueToKeyOptions : NullReplacingOptions
{
    [Setting("fields", "The fields of the value that form the new key."), VerbatimSetting]
    public required IReadOnlyList<string> Fields { get; init; }
}

[Plugin("org.apache.kafka.connect.transforms.ValueToKey")]
internal sealed class ValueToKeyTransform() : DataTransform<ValueToKeyOptions>(isKey: false)
{
    private ConnectSchemaCache<StructProjection> keys = null!;

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var (schema, value) = record.Value;
        if (schema is not null)
        {
            var input = RequireStruct(value);
            return record with { Key = keys.Get(input.Schema).Apply(input, Options.UseDefaults) };
        }

        var (map, names) = (RequireMap(value), Options.Fields);
        var key = new ConnectMap(names.Count);
        for (var i = 0; i < names.Count; i++)
        {
            key[names[i]] = map[names[i]];
        }

        return record with { Key = new(null, JavaHashOrder.Apply(key, names.Count)) };
    }

    protected override void Configure()
    {
        TransformSettings.Names("fields", Options.Fields);
        keys = new(schema => StructProjection.ByName(
            ConnectSchema.Struct(Options.Fields.Select(name => schema.Fields[StructProjection.RequireField(schema, name)])), schema));
    }
}
