using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Evolution;

namespace ActorBroker.Connectors.Storage.Writing;

/// <summary>Applies <c>schema.compatibility</c>: converts a value of another version to the schema of the current files.</summary>
internal static class FileSchemaProjector
{
    /// <summary>Returns the data unchanged if the policy or the schemas rule a projection out. It then starts a new file.</summary>
    public static ConnectData Project(ConnectData data, ConnectSchema? current, FileSchemaPolicy policy)
    {
        var applies = policy switch
        {
            FileSchemaPolicy.None => false,
            FileSchemaPolicy.Forward => data.Schema?.Version > current?.Version,
            _ => data.Schema?.Version < current?.Version,
        };
        return applies && CanProject(data.Schema, current) && IsExact(data.Value, current)
            ? new(current, Convert(data.Value, current))
            : data;
    }

    /// <summary>No number may be rounded. A database's row must also keep its NULLs and all its columns.</summary>
    private static bool IsExact(object? value, ConnectSchema? to) => to is null || value switch
    {
        ConnectStruct row => row.Schema.Fields.Index().All(field => to.IndexOf(field.Item.Name) is >= 0 and var index
            ? row.Values[field.Index] is { } member
                ? IsExact(member, to.Fields[index].Schema)
                : !to.IsChangeEvent || to.Fields[index].Schema.IsOptional
            : !to.IsChangeEvent),
        ConnectMap map => map.All(entry => IsExact(entry.Key, to.KeySchema) && IsExact(entry.Value, to.ValueSchema)),
        IReadOnlyList<object?> items => items.All(item => IsExact(item, to.ValueSchema)),
        int or long => ValueDomain.Of(null, Widen((IConvertible)value, to.Type)).Holds(null, value),
        _ => true,
    };

    private static bool CanProject(ConnectSchema? from, ConnectSchema? to) => from is null || to is null
        ? from == to
        : from.Name == to.Name
        && (from.Target ?? to.Target) is null
        && (from.Type == to.Type || (from.Type < to.Type && to.Type <= ConnectType.Float64))
        && (from.LogicalType != ConnectLogicalType.Decimal || from.Scale == to.Scale)
        && (from.Type != ConnectType.String || from.Parameters.All(to.Parameters.Contains))
        && (!from.IsOptional || CanBeAbsent(to))
        && CanProject(from.KeySchema, to.KeySchema)
        && CanProject(from.ValueSchema, to.ValueSchema)
        && to.Fields.All(field =>
            from.IndexOf(field.Name) is >= 0 and var i ? CanProject(from.Fields[i].Schema, field.Schema) : CanBeAbsent(field.Schema));

    private static bool CanBeAbsent(ConnectSchema schema) => schema.IsOptional || schema.Default is not null;

    private static object? Convert(object? value, ConnectSchema? to) => value switch
    {
        _ when to is null => value,
        null => to.IsOptional ? null : to.Default,
        ConnectStruct inner => new ConnectStruct(to, [.. to.Fields.Select(field =>
            inner.Schema.IndexOf(field.Name) is >= 0 and var i
                ? Convert(inner.Schema.Fields[i].Schema.IsOptional ? inner.Values[i] : inner[i], field.Schema)
                : field.Schema.Default)]),
        ConnectMap map => ConvertMap(map, to),
        IReadOnlyList<object?> items => items.Select(item => Convert(item, to.ValueSchema)).ToArray(),
        sbyte or short or int or long or float => Widen((IConvertible)value, to.Type),
        _ => value,
    };

    private static ConnectMap ConvertMap(ConnectMap map, ConnectSchema to)
    {
        var result = new ConnectMap(map.Count);
        foreach (var (key, value) in map.Entries)
        {
            result[Convert(key, to.KeySchema)] = Convert(value, to.ValueSchema);
        }

        return result;
    }

    private static IConvertible Widen(IConvertible number, ConnectType to) => to switch
    {
        ConnectType.Int16 => number.ToInt16(CultureInfo.InvariantCulture),
        ConnectType.Int32 => number.ToInt32(CultureInfo.InvariantCulture),
        ConnectType.Int64 => number.ToInt64(CultureInfo.InvariantCulture),
        ConnectType.Float32 => number.ToSingle(CultureInfo.InvariantCulture),
        ConnectType.Float64 => number.ToDouble(CultureInfo.InvariantCulture),
        _ => number,
    };
}
