using System.Text.Json;

namespace ActorBroker.WebConsole.Messages.Showing;

internal enum AvroKind
{
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Record,
    Enum,
    Array,
    Map,
    Union,
    Fixed,
}

/// <summary>A type of an Avro schema, as the schema's JSON says it (https://avro.apache.org/docs/1.12.0/specification/).</summary>
internal sealed class AvroSchema
{
    private AvroSchema(AvroKind kind) => Kind = kind;

    public AvroKind Kind { get; }

    /// <summary>What the bytes stand for, as <c>timestamp-millis</c>; null for nothing more.</summary>
    public string? LogicalType { get; private init; }

    /// <summary>Of a record.</summary>
    public List<(string Name, AvroSchema Type)> Fields { get; } = [];

    /// <summary>Of a union, and the one type of what an array or a map has.</summary>
    public List<AvroSchema> Types { get; } = [];

    /// <summary>Of an enum.</summary>
    public List<string> Symbols { get; } = [];

    /// <summary>Of a fixed, in bytes.</summary>
    public int Size { get; private init; }

    /// <summary>Of a decimal: how many digits follow the point.</summary>
    public int Scale { get; private init; }

    /// <exception cref="FormatException">This is no schema.</exception>
    public static AvroSchema Parse(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return Read(document.RootElement, "", []);
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException or KeyNotFoundException or ArgumentException)
        {
            throw new FormatException($"the schema cannot be read: {problem.Message}");
        }
    }

    private static AvroSchema Read(JsonElement element, string space, Dictionary<string, AvroSchema> named)
    {
        switch (element.ValueKind)
        {
            case JsonValueKind.String:
                return Named(element.GetString()!, space, named);
            case JsonValueKind.Array:
                var union = new AvroSchema(AvroKind.Union);
                union.Types.AddRange(element.EnumerateArray().Select(one => Read(one, space, named)));
                return union;
            default:
                var type = element.GetProperty("type");
                return type.ValueKind == JsonValueKind.String ? ReadObject(element, type.GetString()!, space, named) : Read(type, space, named);
        }
    }

    private static AvroSchema Named(string name, string space, Dictionary<string, AvroSchema> named) =>
        named.TryGetValue(FullName(name, space), out var known) || named.TryGetValue(name, out known) ? known
        : KindOf(name) is { } kind and <= AvroKind.String ? new AvroSchema(kind)
        : throw new FormatException($"the schema has no type '{name}'");

    private static AvroSchema ReadObject(JsonElement element, string type, string space, Dictionary<string, AvroSchema> named)
    {
        if (KindOf(type) is not { } kind)
        {
            return Named(type, space, named);
        }

        var schema = new AvroSchema(kind)
        {
            LogicalType = element.TryGetProperty("logicalType", out var logical) ? logical.GetString() : null,
            Size = kind == AvroKind.Fixed ? element.GetProperty("size").GetInt32() : 0,
            Scale = element.TryGetProperty("scale", out var scale) ? Math.Clamp(scale.GetInt32(), 0, 1_000) : 0,
        };
        if (kind is AvroKind.Record or AvroKind.Enum or AvroKind.Fixed)
        {
            space = element.TryGetProperty("namespace", out var given) ? given.GetString()! : space;
            var name = FullName(element.GetProperty("name").GetString()!, space);
            space = name.Contains('.') ? name[..name.LastIndexOf('.')] : "";
            named[name] = schema; // Before its fields, which may be of this type.
        }

        switch (kind)
        {
            case AvroKind.Record:
                schema.Fields.AddRange(element.GetProperty("fields").EnumerateArray().Select(field => (field.GetProperty("name").GetString()!, Read(field.GetProperty("type"), space, named))));
                break;
            case AvroKind.Enum:
                schema.Symbols.AddRange(element.GetProperty("symbols").EnumerateArray().Select(static symbol => symbol.GetString()!));
                break;
            case AvroKind.Array or AvroKind.Map:
                schema.Types.Add(Read(element.GetProperty(kind == AvroKind.Array ? "items" : "values"), space, named));
                break;
        }

        return schema;
    }

    private static string FullName(string name, string space) => name.Contains('.') || space.Length == 0 ? name : $"{space}.{name}";

    private static AvroKind? KindOf(string name) => name switch
    {
        "null" => AvroKind.Null,
        "boolean" => AvroKind.Boolean,
        "int" => AvroKind.Int,
        "long" => AvroKind.Long,
        "float" => AvroKind.Float,
        "double" => AvroKind.Double,
        "bytes" => AvroKind.Bytes,
        "string" => AvroKind.String,
        "record" or "error" => AvroKind.Record,
        "enum" => AvroKind.Enum,
        "array" => AvroKind.Array,
        "map" => AvroKind.Map,
        "fixed" => AvroKind.Fixed,
        _ => null,
    };
}
