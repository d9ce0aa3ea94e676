using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Tests;

/// <summary>Reads the notation of recorded cases (see Cases/README.md), without using the converters under test.</summary>
internal static class CaseData
{
    public static ConnectRecord Record(JsonNode json) => new()
    {
        Topic = (string)json["topic"]!,
        Partition = (int?)json["partition"],
        Offset = (long?)json["offset"],
        Timestamp = (long?)json["timestamp"],
        Key = Datum(json["key"]),
        Value = Datum(json["value"]),
        Headers = [.. json["headers"]?.AsArray().Select(header => new ConnectHeader((string)header!["name"]!, Datum(header))) ?? []],
    };

    public static ConnectData Datum(JsonNode? json)
    {
        var schema = Schema(json?["schema"]);
        return new(schema, Value(schema, json?["value"]));
    }

    public static byte[]? Bytes(JsonNode? json) =>
        json is null ? null : (string?)json["hex"] is { } hex ? Convert.FromHexString(hex) : Encoding.UTF8.GetBytes((string)json["text"]!);

    /// <summary>Describes data with its exact types, so that equal text means equal data. The order of maps is left out.</summary>
    public static string Show(object? value) => value switch
    {
        null => "null",
        string text => JsonSerializer.Serialize(text),
        byte[] bytes => Show(Encoding.Latin1.GetString(bytes)) + "b",
        ConnectRecord record => ShowAll(
            [record.Topic, record.Partition, record.Offset, record.Timestamp, record.Key, record.Value, .. record.Headers]),
        ConnectHeader header => $"{Show(header.Name)}: {Show(header.Data)}",
        ConnectData data => $"{Show(data.Value)} as {Show(data.Schema)}{(IsDetached(data) ? " (detached)" : "")}",
        ConnectField field => $"{Show(field.Name)}: {Show(field.Schema)}",
        ConnectSchema schema => schema.Type + (schema.IsOptional ? "?" : "") + ShowMembers(schema),
        ConnectStruct fields => "struct" + ShowAll([.. fields.Values]),
        ConnectMap map => $"{{{string.Concat(map.Select(entry => ShowAll([entry.Key, entry.Value])).Order(StringComparer.Ordinal))}}}",
        IReadOnlyList<object?> list => ShowAll(list),
        _ => FormattableString.Invariant($"{value.GetType().Name} {value}"),
    };

    private static bool IsDetached(ConnectData data) => data.Value is ConnectStruct fields && fields.Schema != data.Schema;

    private static string ShowAll(IEnumerable<object?> values) => $"[{string.Join(", ", values.Select(Show))}]";

    private static string ShowMembers(ConnectSchema schema)
    {
        (string Name, object? Value)[] members =
        [
            ("name", schema.Name), ("version", schema.Version), ("doc", schema.Doc), ("default", schema.Default),
            ("keys", schema.KeySchema), ("values", schema.ValueSchema),
            .. schema.Parameters.OrderBy(entry => entry.Key, StringComparer.Ordinal).Select(entry => ($"@{entry.Key}", entry.Value)),
            .. schema.Fields.Select(field => ("field", field)),
        ];
        return string.Concat(members.Where(member => member.Value is not null).Select(member => $"({member.Name} {Show(member.Value)})"));
    }

    private static ConnectSchema? Schema(JsonNode? json)
    {
        if (json is null)
        {
            return null;
        }

        var schema = (string)json["type"]! switch
        {
            "array" => ConnectSchema.Array(Schema(json["items"])),
            "map" => ConnectSchema.Map(Schema(json["keys"]), Schema(json["values"])),
            "struct" =>
                ConnectSchema.Struct(json["fields"]!.AsArray().Select(one => new ConnectField((string)one!["field"]!, Schema(one)!))),
            var type => ConnectSchema.Primitive(Enum.Parse<ConnectType>(type, ignoreCase: true)),
        };
        schema = schema with
        {
            IsOptional = (bool?)json["optional"] ?? false,
            Name = (string?)json["name"],
            Version = (int?)json["version"],
            Doc = (string?)json["doc"],
            Parameters = [.. json["parameters"]?.Deserialize<OrderedDictionary<string, string>>() ?? []],
        };
        return schema with { Default = Value(schema, json["default"]) };
    }

    private static object? Value(ConnectSchema? schema, JsonNode? json) => json switch
    {
        null => null,
        JsonObject { Count: 1 } tagged when tagged.GetAt(0) is (['$', .. var tag], { } inner) => Typed(tag, null, inner),
        _ when schema is not null => Typed(schema.LogicalType == default ? $"{schema.Type}" : $"{schema.LogicalType}", schema, json),
        _ when json.GetValueKind() != JsonValueKind.Number => Typed($"{json.GetValueKind()}", null, json),
        _ => Typed(json.ToString().AsSpan().ContainsAny(".eE") ? "float64" : "int64", null, json),
    };

    private static object Typed(string type, ConnectSchema? schema, JsonNode json) => type.ToLowerInvariant() switch
    {
        "int8" => (sbyte)json,
        "int16" => (short)json,
        "int32" => (int)json,
        "int64" => (long)json,
        "float32" => float.Parse(json.ToString(), CultureInfo.InvariantCulture),
        "float64" => double.Parse(json.ToString(), CultureInfo.InvariantCulture),
        "boolean" or "true" or "false" => (bool)json,
        "string" => (string)json!,
        "bytes" => Convert.FromBase64String((string)json!),
        "decimal" => ConnectDecimal.Parse(json.ToString()),
        "date" => ConnectInstant.FromDays((int)json),
        "time" or "timestamp" or "instant" => new ConnectInstant((long)json),
        "array" => json.AsArray().Select(item => Value(schema?.ValueSchema, item)).ToArray(),
        "map" or "object" => Map(schema, json),
        "struct" => new ConnectStruct(schema!, [.. schema!.Fields.Select(field => Value(field.Schema, json[field.Name]))]),
        _ => throw new FormatException($"Unknown type {type} at {json.GetPath()}."),
    };

    private static ConnectMap Map(ConnectSchema? schema, JsonNode json)
    {
        var map = new ConnectMap();
        foreach (var (key, value) in json as JsonObject ?? [])
        {
            map[key] = Value(schema?.ValueSchema, value);
        }

        foreach (var pair in json as JsonArray ?? [])
        {
            map[Value(schema?.KeySchema, pair![0])] = Value(schema?.ValueSchema, pair[1]);
        }

        return map;
    }
}
