using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorBroker.Connect.Data;

/// <summary>Reads the schema of a JsonConverter envelope. Like Kafka, it ignores optional members of the wrong JSON type.</summary>
internal sealed class ConnectJsonSchemaReader(ConnectJsonReader defaults)
{
    /// <summary>Indexed by <see cref="ConnectType"/>.</summary>
    public static readonly string[] TypeNames =
        ["int8", "int16", "int32", "int64", "float", "double", "boolean", "string", "bytes", "array", "map", "struct"];

    public ConnectSchema? Read(JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.Null)
        {
            return null;
        }

        var schema = ReadType(json) with
        {
            IsOptional = Find(json, "optional", JsonValueKind.True) is not null,
            Name = Text(json, "name"),
            Version = Find(json, "version", JsonValueKind.Number) is { } number && number.TryGetInt32(out var version) ? version : null,
            Doc = Text(json, "doc"),
            Parameters = [.. Find(json, "parameters", JsonValueKind.Object)?.EnumerateObject().Select(ReadParameter) ?? []],
        };
        if (!json.TryGetProperty("default", out var member))
        {
            return schema;
        }

        var value = defaults.Payload(JsonMarshal.GetRawUtf8Value(member), schema);
        schema.Validate(value);
        return schema with { Default = value };
    }

    private static KeyValuePair<string, string> ReadParameter(JsonProperty parameter) => parameter.Value.ValueKind == JsonValueKind.String
        ? new(parameter.Name, parameter.Value.GetString()!)
        : throw new ConnectDataException($"The schema parameter '{parameter.Name}' must be a string.");

    private static JsonElement? Find(JsonElement json, string name, JsonValueKind kind) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member) && member.ValueKind == kind ? member : null;

    private static JsonElement Require(JsonElement json, string name, JsonValueKind kind = JsonValueKind.Object) => Find(json, name, kind)
        ?? throw new ConnectDataException($"The schema needs a member '{name}' that is a JSON {kind.ToString().ToLowerInvariant()}.");

    private static string? Text(JsonElement json, string name) => Find(json, name, JsonValueKind.String)?.GetString();

    private ConnectSchema ReadType(JsonElement json) => (ConnectType)Array.IndexOf(TypeNames, Text(json, "type")) switch
    {
        < 0 => throw new ConnectDataException($"The schema needs a 'type' that is one of: {string.Join(", ", TypeNames)}."),
        ConnectType.Array => ConnectSchema.Array(Read(Require(json, "items"))),
        ConnectType.Map => ConnectSchema.Map(Read(Require(json, "keys")), Read(Require(json, "values"))),
        ConnectType.Struct => ConnectSchema.Struct(Require(json, "fields", JsonValueKind.Array).EnumerateArray()
            .Select(field => new ConnectField(Require(field, "field", JsonValueKind.String).GetString()!, Read(field)!))),
        var type => ConnectSchema.Primitive(type),
    };
}
