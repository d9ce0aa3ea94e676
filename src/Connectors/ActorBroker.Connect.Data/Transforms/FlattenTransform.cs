namespace ActorBroker.Connect.Data.Transforms;

internal sealed class FlattenOptions
{
    [Setting("delimiter", "The text between the name of a field and the names of its nested fields.")]
    public string Delimiter { get; init; } = ".";
}

internal abstract class FlattenTransform(bool isKey) : DataTransform<FlattenOptions>(isKey)
{
    private ConnectSchemaCache<ConnectSchema> schemas = null!;

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var (schema, value) = Read(record);
        if (value is null)
        {
            return record;
        }

        if (schema is null)
        {
            var map = new ConnectMap(16);
            CopyLeaves(RequireMap(value), "", map);
            return Replace(record, new ConnectData(null, map));
        }

        var input = RequireStruct(value);
        var result = new ConnectStruct(schemas.Get(input.Schema));
        CopyLeaves(input.Schema, input, result, 0);
        return Replace(record, result);
    }

    protected override void Configure() => schemas = new(schema =>
        StructProjection.Annotate(ConnectSchema.Struct(Leaves(schema, "", schema.IsOptional, schema.Default as ConnectStruct)), schema));

    /// <summary>Returns the position after the last leaf. The leaves of a null struct stay null.</summary>
    private static int CopyLeaves(ConnectSchema schema, ConnectStruct? input, ConnectStruct result, int position)
    {
        for (var i = 0; i < schema.Fields.Length; i++)
        {
            if (schema.Fields[i].Schema is { Type: ConnectType.Struct } nested)
            {
                position = CopyLeaves(nested, (ConnectStruct?)input?.Values[i], result, position);
                continue;
            }

            if (input is not null)
            {
                result[position] = input.Get(i);
            }

            position++;
        }

        return position;
    }

    private void CopyLeaves(ConnectMap input, string prefix, ConnectMap result)
    {
        foreach (var (key, value) in input.Entries)
        {
            var name = Join(prefix, key as string ?? throw new ConnectDataException("Cannot flatten a map whose keys are not strings."));
            if (value is null || ConnectValues.TypeOf(value) <= ConnectType.Array)
            {
                result[name] = value;
            }
            else
            {
                CopyLeaves(RequireMap(value), name, result);
            }
        }
    }

    private IEnumerable<ConnectField> Leaves(ConnectSchema parent, string prefix, bool isParentOptional, ConnectStruct? parentDefault) =>
        parent.Fields.SelectMany((field, i) =>
        {
            var (name, schema) = (Join(prefix, field.Name), field.Schema);
            var (isOptional, fallback) = (isParentOptional || schema.IsOptional, schema.Default ?? parentDefault?[i]);
            return schema.Type switch
            {
                _ when schema.Target is not null =>
                    throw new ConnectDataException($"Cannot flatten the recursive field '{name}'. Exclude it with ReplaceField."),
                ConnectType.Struct => Leaves(schema, name, isOptional, fallback as ConnectStruct),
                ConnectType.Map => throw new ConnectDataException($"Cannot flatten the map '{name}'. Exclude it with ReplaceField."),
                _ => [new(name, schema with { IsOptional = isOptional, Default = fallback })],
            };
        });

    private string Join(string prefix, string name) => prefix.Length == 0 ? name : prefix + Options.Delimiter + name;
}

[Plugin("org.apache.kafka.connect.transforms.Flatten$Key")]
internal sealed class FlattenKey() : FlattenTransform(isKey: true);

[Plugin("org.apache.kafka.connect.transforms.Flatten$Value")]
internal sealed class FlattenValue() : FlattenTransform(isKey: false);
