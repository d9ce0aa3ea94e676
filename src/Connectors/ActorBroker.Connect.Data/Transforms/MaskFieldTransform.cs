namespace ActorBroker.Connect.Data.Transforms;

internal sealed class MaskFieldOptions : NullReplacingOptions
{
    [Setting("fields", "The fields to mask."), VerbatimSetting]
    public required IReadOnlyList<string> Fields { get; init; }

    [Setting("replacement", "The value for masked strings and numbers. By default, a field gets the zero value of its type.")]
    public string? Replacement { get; init; }
}

internal abstract class MaskFieldTransform(bool isKey) : DataTransform<MaskFieldOptions>(isKey)
{
    private string[] names = [];
    private ConnectSchemaCache<(StructProjection Copy, int[] Masked)> plans = null!;

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var (schema, value) = Read(record);
        if (schema is null)
        {
            var map = RequireMap(value).Copy();
            var capacity = JavaHashOrder.CapacityOfCopy(map);
            foreach (var name in names)
            {
                map[name] = Mask(name, map[name]);
            }

            return Replace(record, map, capacity);
        }

        var input = RequireStruct(value);
        var (copy, masked) = plans.Get(input.Schema);
        var result = copy.Apply(input, Options.UseDefaults);
        foreach (var i in masked)
        {
            result[i] = Mask(result.Schema.Fields[i].Name, result.Values[i]);
        }

        return Replace(record, result);
    }

    protected override void Configure()
    {
        names = [.. TransformSettings.Names("fields", Options.Fields)];
        TransformSettings.Require(Options.Replacement != "", "replacement", "The replacement must not be empty. Remove the setting.");
        plans = new(schema => (StructProjection.ByName(schema, schema), [.. names.Select(schema.IndexOf).Where(static i => i >= 0)]));
    }

    private object? Mask(string name, object? value) => (value, Options.Replacement) switch
    {
        (null, _) => null,
        (string, var text) => text ?? "",
        (sbyte or short or int or long or float or double, null) => JavaNumbers.FromInteger(0, ConnectValues.TypeOf(value)),
        (sbyte or short or int or long or float or double, { } text) when ConnectDecimal.TryParse(text, out var number) =>
            JavaNumbers.Cast(number, ConnectValues.TypeOf(value)),
        (ConnectDecimal, var text) when ConnectDecimal.TryParse(text ?? "0", out var number) => number,
        (_, not null) =>
            throw new ConnectDataException($"The replacement does not suit '{name}', which is {ConnectValues.Describe(value)}."),
        (bool, _) => ConnectValues.Box(false),
        (ConnectInstant, _) => default(ConnectInstant),
        (ConnectMap, _) => new ConnectMap(0),
        (IReadOnlyList<object?>, _) => Array.Empty<object?>(),
        _ =>
            throw new ConnectDataException($"Cannot mask '{name}', {ConnectValues.Describe(value)}. Exclude it with ReplaceField."),
    };
}

[Plugin("org.apache.kafka.connect.transforms.MaskField$Key")]
internal sealed class MaskFieldKey() : MaskFieldTransform(isKey: true);

[Plugin("org.apache.kafka.connect.transforms.MaskField$Value")]
internal sealed class MaskFieldValue() : MaskFieldTransform(isKey: false);
