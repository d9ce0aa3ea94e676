namespace ActorBroker.Connect.Data.Transforms;

internal sealed class CastOptions : NullReplacingOptions
{
    [Setting("spec", "A list of field:type pairs, or one type for the whole key or value."), VerbatimSetting]
    public required IReadOnlyList<string> Spec { get; init; }
}

internal abstract class CastTransform(bool isKey) : DataTransform<CastOptions>(isKey)
{
    /// <summary>Indexed by <see cref="ConnectType"/>.</summary>
    private static readonly string[] Targets = ["int8", "int16", "int32", "int64", "float32", "float64", "boolean", "string"];

    private readonly Dictionary<string, ConnectType> fields = [];
    private ConnectType? whole;
    private ConnectSchemaCache<(StructProjection Projection, int[] Casts)> plans = null!;

    public override ConnectRecord Apply(ConnectRecord record)
    {
        var (schema, value) = Read(record);
        if (value is null)
        {
            return record;
        }

        if (whole is { } type)
        {
            var cast = schema is null ? null : plans.Get(schema).Projection.Schema;
            return Replace(record, new ConnectData(cast, Cast(new(schema, value), type)));
        }

        if (schema is not null)
        {
            return Replace(record, CastFields(RequireStruct(value)));
        }

        var map = RequireMap(value).Copy();
        var capacity = JavaHashOrder.CapacityOfCopy(map);
        foreach (var (name, target) in fields)
        {
            map[name] = Cast(new(null, map[name]), target);
        }

        return Replace(record, map, capacity);
    }

    protected override void Configure()
    {
        TransformSettings.Require(Options.Spec.Count > 0, "spec", "List at least one field:type pair, or one type.");
        foreach (var parts in Options.Spec.Select(static entry => entry.TrimEnd(':').Split(':', StringSplitOptions.TrimEntries)))
        {
            var type = (ConnectType)Array.IndexOf(Targets, parts[^1].ToLowerInvariant());
            TransformSettings.Require(type >= 0 && parts.Length <= 2, "spec", $"Use field:type with one of: {string.Join(", ", Targets)}.");
            TransformSettings.Require(
                parts.Length == 2 || Options.Spec.Count == 1, "spec", "A type without a field must be the only item.");
            whole = parts.Length == 1 ? type : null;
            fields[parts[0]] = type;
        }

        plans = new(Plan);
    }

    private static object? Cast(ConnectData data, ConnectType target)
    {
        if (data.Value is not { } value)
        {
            return null;
        }

        if ((data.Schema?.Type ?? ConnectValues.TypeOf(value)) >= ConnectType.Array)
        {
            throw new ConnectDataException("Cannot cast an array, map or struct. Cast only primitive values.");
        }

        value = value is ConnectInstant instant && target != ConnectType.String ? ConnectValues.Encode(data.Schema!, instant) : value;
        return (value, target) switch
        {
            (_, ConnectType.String) => HeaderText.Of(value),
            (bool, ConnectType.Boolean) => value,
            (bool flag, _) => JavaNumbers.FromInteger(flag ? 1 : 0, target),
            (string text, ConnectType.Boolean) => ConnectValues.Box(text.Equals("true", StringComparison.OrdinalIgnoreCase)),
            (string text, _) => JavaNumbers.TryParse(text, target)
                ?? throw new ConnectDataException($"Cannot cast a string to {Targets[(int)target]}: it is not a number of that type."),
            (_, ConnectType.Boolean) => ConnectValues.Box(JavaNumbers.Cast(value, ConnectType.Int64) is not 0L),
            _ => JavaNumbers.Cast(value, target),
        };
    }

    private static ConnectSchema CastSchema(ConnectSchema schema, ConnectType target) =>
        ConnectSchema.Primitive(target) with { IsOptional = schema.IsOptional, Default = Cast(new(schema, schema.Default), target) };

    private ConnectStruct CastFields(ConnectStruct input)
    {
        var (projection, casts) = plans.Get(input.Schema);
        var result = projection.Apply(input, Options.UseDefaults);
        foreach (var i in casts)
        {
            result[i] = Cast(StructProjection.Field(input, i, Options.UseDefaults), result.Schema.Fields[i].Schema.Type);
        }

        return result;
    }

    private (StructProjection, int[]) Plan(ConnectSchema original)
    {
        var schema = whole is { } type ? CastSchema(original, type) : ConnectSchema.Struct(original.Fields.Select(field =>
            fields.TryGetValue(field.Name, out var target) ? field with { Schema = CastSchema(field.Schema, target) } : field));
        schema = StructProjection.Annotate(schema, original) with { IsOptional = original.IsOptional };
        return (StructProjection.ByName(schema, original), [.. fields.Keys.Select(original.IndexOf).Where(static index => index >= 0)]);
    }
}

[Plugin("org.apache.kafka.connect.transforms.Cast$Key")]
internal sealed class CastKey() : CastTransform(isKey: true);

[Plugin("org.apache.kafka.connect.transforms.Cast$Value")]
internal sealed class CastValue() : CastTransform(isKey: false);
