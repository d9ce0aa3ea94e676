namespace ActorBroker.Connect.Data.Transforms;

internal sealed class HeaderFromOptions : NullReplacingOptions
{
    [Setting("fields", "The fields to copy or move."), VerbatimSetting]
    public required IReadOnlyList<string> Fields { get; init; }

    [Setting("headers", "The header for each field, in the same order."), VerbatimSetting]
    public required IReadOnlyList<string> Headers { get; init; }

    [Setting("operation", "Whether the fields are removed (move) or retained (copy).", OneOf = ["move", "copy"]), VerbatimSetting]
    public required string Operation { get; init; }
}

internal abstract class HeaderFromTransform(bool isKey) : DataTransform<HeaderFromOptions>(isKey)
{
    private HashSet<object?> moved = [];
    private ConnectSchemaCache<StructProjection> remainders = null!;

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var (schema, value) = Read(record);
        var input = schema is null ? null : RequireStruct(value);
        var headers = new List<ConnectHeader>(record.Headers.Count + Options.Headers.Count);
        headers.AddRange(record.Headers);
        for (var i = 0; i < Options.Fields.Count; i++)
        {
            headers.Add(new(Options.Headers[i], input is null
                ? new(null, RequireMap(value)[Options.Fields[i]])
                : StructProjection.Field(input, StructProjection.RequireField(input.Schema, Options.Fields[i]), Options.UseDefaults)));
            if (headers[^1].Data is ({ IsOptional: false } required, null))
            {
                throw ConnectValidation.Mismatch(required, null, Options.Fields[i]);
            }
        }

        record = record with { Headers = headers };
        if (input is not null)
        {
            return moved.Count == 0 ? record : Replace(record, remainders.Get(input.Schema).Apply(input, Options.UseDefaults));
        }

        var map = RequireMap(value);
        var remainder = new ConnectMap(map.Count);
        foreach (var entry in map.Entries)
        {
            if (!moved.Contains(entry.Key))
            {
                remainder[entry.Key] = entry.Value;
            }
        }

        return Replace(record, remainder, JavaHashOrder.CapacityOfCopy(map));
    }

    protected override void Configure()
    {
        TransformSettings.Require(Options.Fields.Count > 0, "fields", "List at least one field.");
        TransformSettings.Require(Options.Fields.Count == Options.Headers.Count, "headers", "List exactly one header for each field.");
        moved = Options.Operation == "move" ? [.. Options.Fields] : [];
        remainders = new(schema => StructProjection.ByName(
            StructProjection.Annotate(ConnectSchema.Struct(schema.Fields.Where(field => !moved.Contains(field.Name))), schema), schema));
    }
}

[Plugin("org.apache.kafka.connect.transforms.HeaderFrom$Key")]
internal sealed class HeaderFromKey() : HeaderFromTransform(isKey: true);

[Plugin("org.apache.kafka.connect.transforms.HeaderFrom$Value")]
internal sealed class HeaderFromValue() : HeaderFromTransform(isKey: false);
