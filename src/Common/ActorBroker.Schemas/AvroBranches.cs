using System.Globalization;
using System.Text.Json;

namespace ActorBroker.Schemas;

/// <summary>Selects the branch of a union for a JSON value.</summary>
internal static class AvroBranches
{
    /// <summary>Returns the branch that a wrapper names, or else the first that keeps the value, or else the first that fits.</summary>
    /// <returns>The index or -1, and the value inside the wrapper if there is one.</returns>
    public static (int Index, JsonDatum? Wrapped) Select(AvroType union, JsonDatum value, WorkBudget budget, bool isDefault = false)
    {
        // A default has no wrapper, but registries hold some that do.
        var fitting = budget.Each(union.Children).Index().Where(one => Fits(one.Item, value)).ToList();
        if (!(isDefault && fitting.Count > 0) && value.Kind == JsonValueKind.Object && value.Value.GetPropertyCount() == 1
            && value.Properties().First() is var only
            && Array.FindIndex(union.Children, branch => branch.FullName == only.Name) is >= 0 and var named)
        {
            return (named, only);
        }

        var best = fitting.Where(one => isDefault || Keeps(one.Item, value))
            .Concat(fitting.OrderBy(one => one.Item.Kind == AvroKind.Float));
        return (best.Select(static one => one.Index).FirstOrDefault(-1), null);
    }

    /// <summary>Looks at one level only: trying each branch in full would take exponential time on nested unions.</summary>
    private static bool Fits(AvroType schema, JsonDatum value) => (value.Kind, schema.Kind) switch
    {
        (JsonValueKind.Object, AvroKind.Record) => value.Properties().All(property => schema.Fields.ContainsKey(property.Name)),
        (JsonValueKind.Object, AvroKind.Map) or (JsonValueKind.Array, AvroKind.Array) => true,
        (JsonValueKind.String, AvroKind.Enum) => schema.Symbols.ContainsKey(value.Text()),
        (JsonValueKind.String, AvroKind.String or AvroKind.Bytes) => true,
        (JsonValueKind.String or JsonValueKind.Number, AvroKind.Bytes or AvroKind.Fixed) =>
            AvroEncoder.FindBytes(schema, value) is { } bytes && (schema.Kind == AvroKind.Bytes || bytes.Length == schema.Size),
        (JsonValueKind.String, AvroKind.Int or AvroKind.Long) => AvroLogicalText.ParseTime(schema, value) is not null,
        (JsonValueKind.String, AvroKind.Float or AvroKind.Double) => value.Text() is "NaN" or "Infinity" or "-Infinity",
        (JsonValueKind.Number, AvroKind.Int) => value.Value.TryGetInt32(out _),
        (JsonValueKind.Number, AvroKind.Long) => value.Value.TryGetInt64(out _),
        (JsonValueKind.Number, _) => schema.Kind is AvroKind.Float or AvroKind.Double,
        (JsonValueKind.True or JsonValueKind.False, _) => schema.Kind == AvroKind.Boolean,
        _ => value.Kind == JsonValueKind.Null && schema.Kind == AvroKind.Null,
    };

    /// <summary>Checks a record's primitive fields only, for the reason given at <see cref="Fits"/>.</summary>
    private static bool KeepsMember(AvroType schema, JsonDatum value) => value.Kind != JsonValueKind.Number
        || schema.Kind is not (AvroKind.Int or AvroKind.Long or AvroKind.Float or AvroKind.Double)
        || (Fits(schema, value) && Keeps(schema, value));

    private static bool Keeps(AvroType schema, JsonDatum value) => (schema.Kind, value.Kind) switch
    {
        (AvroKind.Record, _) =>
            schema.Fields.Values.All(field => field.Default is not null || value.Value.TryGetProperty(field.Name, out _))
            && value.Properties().All(property => KeepsMember(schema.Fields[property.Name].Type, property)),
        (AvroKind.Bytes, _) => AvroEncoder.FindBytes(schema, value) is not null,
        (AvroKind.Float or AvroKind.Double, JsonValueKind.String) => false,
        (AvroKind.Float or AvroKind.Double, _) when value.Value.TryGetInt64(out var whole) =>
            (Int128)(schema.Kind == AvroKind.Float ? (double)(float)whole : whole) == whole,

        // A float keeps 0.1, although inexactly, because it is shown as 0.1 again.
        (AvroKind.Float, _) => value.Value.TryGetDouble(out var real) && ((float)real == real
            || double.Parse(((float)real).ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture) == real),
        _ => true,
    };
}
