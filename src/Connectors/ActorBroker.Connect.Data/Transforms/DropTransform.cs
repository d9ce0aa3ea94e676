namespace ActorBroker.Connect.Data.Transforms;

internal sealed class DropOptions
{
    [Setting("schema.behavior", "What becomes of the schema.", OneOf = ["nullify", "retain", "validate", "force_optional"])]
    public string SchemaBehavior { get; init; } = "nullify";
}

/// <summary>Confluent's transform that replaces the key or the value with null.</summary>
internal abstract class DropTransform(bool isKey) : DataTransform<DropOptions>(isKey)
{
    private readonly ConnectSchemaCache<ConnectSchema> optional = new(static schema => schema.Optional());

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var schema = (Read(record).Schema, Options.SchemaBehavior) switch
        {
            (null, _) or (_, "nullify") => null,
            ({ IsOptional: false }, "validate") =>
                throw new ConnectDataException("Drop needs an optional schema. Set schema.behavior to nullify or force_optional."),
            ({ IsOptional: false } required, "force_optional") => optional.Get(required),
            (var retained, _) => retained,
        };
        return Replace(record, new ConnectData(schema, null));
    }
}

[Plugin("io.confluent.connect.transforms.Drop$Key")]
internal sealed class DropKey() : DropTransform(isKey: true);

[Plugin("io.confluent.connect.transforms.Drop$Value")]
internal sealed class DropValue() : DropTransform(isKey: false);
