using System.Runtime.InteropServices;
using System.Text.Json;
using ActorBroker.Connect.Data;
using ActorBroker.Schemas;

namespace ActorBroker.Connect.Serdes;

/// <summary>
/// Reads and writes the payloads of JsonSchemaConverter. They differ from JsonConverter's in that a union is its one
/// member, and a map whose keys are not required strings is an array of key and value objects. Not thread-safe.
/// </summary>
internal sealed class JsonSchemaPayloads(JsonSchemaConverterOptions options)
{
    public const string Namespace = "io.confluent.connect.json";
    public const string UnionName = Namespace + ".OneOf";
    public const string EnumParameter = Namespace + ".Enum";

    /// <summary>The name of a string schema that holds the JSON text of a value without a declared type.</summary>
    public const string UntypedName = "actorbroker.connect.Json";

    private readonly JacksonOutput output = new();
    private readonly ConnectJsonWriter leafWriter = new() { NumericDecimals = options.DecimalFormat == "NUMERIC" };
    private readonly ConnectJsonReader leafReader = new();

    public static bool IsObjectMap(ConnectSchema schema) => schema.KeySchema is null or { Type: ConnectType.String, IsOptional: false };

    /// <summary>The result is valid until the next call.</summary>
    public ReadOnlySpan<byte> Write(ConnectSchema? schema, object value)
    {
        schema?.Validate(value);
        output.Clear();
        return Append(schema, value).Written;
    }

    public object? Read(ConnectSchema? schema, JsonElement json, WorkBudget budget, string? field = null, bool isColumn = false)
    {
        budget.Check();
        return schema switch
        {
            null => leafReader.Payload(JsonMarshal.GetRawUtf8Value(json)),
            _ when json.ValueKind == JsonValueKind.Null => ResolveNull(schema, field, isColumn),
            { Name: UntypedName } => json.GetRawText(),
            { Type: ConnectType.Float32 or ConnectType.Float64 } when json.ValueKind == JsonValueKind.String
                && json.GetString() is ("NaN" or "Infinity" or "-Infinity") and var special => JavaNumbers.TryParse(special, schema.Type),
            _ when Fit(schema, json) == 0 => throw new ConnectDataException($"'{field ?? "$"}' does not match its schema ({schema})."),
            { Name: UnionName } => ReadUnion(schema, json, budget),
            { Type: ConnectType.Struct } => new ConnectStruct(schema.Resolved, [.. schema.Resolved.Fields.Select(one =>
                json.TryGetProperty(one.Name, out var member) ? Read(one.Schema, member, budget, one.Name, schema.IsChangeEvent) : null)]),
            { Type: ConnectType.Array } => json.EnumerateArray().Select(item => Read(schema.ValueSchema, item, budget, field)).ToArray(),
            { Type: ConnectType.Map } => ReadMap(schema, json, budget),
            _ => leafReader.Payload(JsonMarshal.GetRawUtf8Value(json), schema),
        };
    }

    /// <summary>Scores how well a value suits a schema, to choose the member of a union. Zero means that it cannot be read.</summary>
    /// <param name="follow">Whether to follow a recursive reference. Following all of them would take exponential time.</param>
    private static int Fit(ConnectSchema schema, JsonElement json, bool follow = true) => (schema.Type, json.ValueKind) switch
    {
        (_, JsonValueKind.Object) when follow && schema.Target is not null => Fit(schema.Resolved, json, follow: false),
        _ when schema.Name == UntypedName => 1,
        _ when schema.Name == UnionName => schema.Fields.Select(member => Fit(member.Schema, json, follow)).DefaultIfEmpty().Max(),
        (ConnectType.Struct, JsonValueKind.Object) =>
            1 + schema.Fields.Sum(field => json.TryGetProperty(field.Name, out var member) ? Fit(field.Schema, member, follow) : 0),
        (ConnectType.Array, JsonValueKind.Array) =>
            1 + (schema.ValueSchema is { } items && json.GetArrayLength() > 0 ? Fit(items, json[0], follow) : 0),
        (ConnectType.String, JsonValueKind.String) =>
            schema.Parameters.IsEmpty || schema.GetParameter($"{EnumParameter}.{json}") is null ? 1 : 2,
        ( <= ConnectType.Int64, JsonValueKind.Number) =>
            json.TryGetDecimal(out var number) && number == long.CreateSaturating(number) ? 2 : 0,
        (ConnectType.Bytes, JsonValueKind.Number) => schema.LogicalType == ConnectLogicalType.Decimal ? 1 : 0,
        (ConnectType.Map, var kind) => kind == (IsObjectMap(schema) ? JsonValueKind.Object : JsonValueKind.Array) ? 1 : 0,
        ( <= ConnectType.Float64, JsonValueKind.Number) or (ConnectType.Bytes, JsonValueKind.String) => 1,
        (ConnectType.Boolean, JsonValueKind.True or JsonValueKind.False) => 1,
        _ => 0,
    };

    private object? ResolveNull(ConnectSchema? schema, string? field, bool isColumn) =>
        ConnectValues.ResolveNull(schema, !((options.IgnoreDefaultForNullables ?? isColumn) && schema is { IsOptional: true }), field);

    private ConnectStruct ReadUnion(ConnectSchema schema, JsonElement json, WorkBudget budget)
    {
        var (index, member) = schema.Fields.Index().MaxBy(one => Fit(one.Item.Schema, json));
        var values = new object?[schema.Fields.Length];
        values[index] = Read(member.Schema, json, budget);
        return new(schema, values);
    }

    private ConnectMap ReadMap(ConnectSchema schema, JsonElement json, WorkBudget budget)
    {
        var entries = IsObjectMap(schema)
            ? json.EnumerateObject().Select(static member => ((object?)member.Name, member.Value))
            : json.EnumerateArray().Select(entry => (Read(schema.KeySchema, entry.GetProperty("key"), budget), entry.GetProperty("value")));
        var map = new ConnectMap();
        foreach (var (key, value) in entries)
        {
            map[key] = Read(schema.ValueSchema, value, budget);
        }

        return JavaHashOrder.Apply(map);
    }

    private JacksonOutput Append(ConnectSchema? schema, object? value, bool isColumn = false)
    {
        switch (value ??= ResolveNull(schema, null, isColumn))
        {
            case null:
                return output.Raw("null"u8);
            case string text:
                return output.String(text);
            case ConnectStruct { Schema.Name: UnionName } union:
                var index = union.Values.IndexOfAnyExcept((object?)null);
                return index < 0 ? Append(null, null) : Append(union.Schema.Fields[index].Schema, union[index]);
            case ConnectStruct fields:
                output.Raw('{');
                for (var i = 0; i < fields.Values.Length; i++)
                {
                    Member(fields.Schema.Fields[i].Name, fields.Schema.Fields[i].Schema, fields.Values[i], fields.Schema.IsChangeEvent);
                }

                return output.Close('}');
            case ConnectMap map when schema is not null:
                return AppendMap(schema, map);
            case IReadOnlyList<object?> list:
                output.Raw('[');
                foreach (var item in list)
                {
                    Append(schema?.ValueSchema, item).Raw(',');
                }

                return output.Close(']');
            default:
                return output.Raw(leafWriter.Payload(new(value is ConnectDecimal or ConnectInstant ? schema : null, value)));
        }
    }

    private JacksonOutput AppendMap(ConnectSchema schema, ConnectMap map)
    {
        var isObject = IsObjectMap(schema);
        output.Raw(isObject ? '{' : '[');
        foreach (var (key, value) in map.Entries)
        {
            if (isObject)
            {
                Member(JavaText.Of(key), schema.ValueSchema, value);
                continue;
            }

            output.Raw('{');
            Member("key", schema.KeySchema, key);
            Member("value", schema.ValueSchema, value).Close('}').Raw(',');
        }

        return output.Close(isObject ? '}' : ']');
    }

    private JacksonOutput Member(string name, ConnectSchema? schema, object? value, bool isColumn = false)
    {
        output.String(name).Raw(':');
        return Append(schema, value, isColumn).Raw(',');
    }
}
