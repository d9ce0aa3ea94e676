using System.Text.Json;
using System.Text.Json.Nodes;
using Avro;

namespace ActorBroker.Schemas;

/// <summary>Parses schemas with Apache.Avro, after rewriting the parts that it treats differently from Java's parser.</summary>
internal sealed class AvroSchemaLoader(SchemaSource source, WorkBudget budget)
{
    /// <summary>The library rejects invalid logical types, which the specification says to ignore.</summary>
    private const string LogicalTypeProperty = "actorbroker.logicalType";

    /// <summary>The library reformats default strings that look like dates.</summary>
    private const string DefaultProperty = "actorbroker.default";

    /// <summary>The library cannot refer to the null namespace from within another one.</summary>
    private const string NullNamespace = "__null.";

    private readonly HashSet<string> defined = [];
    private readonly SchemaNames names = new();

    public static string FullNameOf(Schema schema) => schema.Fullname.Replace(NullNamespace, "", StringComparison.Ordinal);

    public static ReadOnlySpan<char> LogicalTypeOf(Schema schema) => schema.GetProperty(LogicalTypeProperty).AsSpan().Trim('"');

    public static JsonElement? DefaultOf(Field field) =>
        field.GetProperty(DefaultProperty) is { } quoted ? JsonElement.Parse(JsonElement.Parse(quoted).GetString()!) : null;

    public Schema Load()
    {
        source.CheckSize();
        foreach (var reference in source.References.DistinctBy(static reference => reference.Text))
        {
            Parse(reference.Text);
        }

        return Parse(source.Text);
    }

    private static string Qualify(string name, string prefix) => name.Contains('.') ? name : prefix + name;

    private Schema Parse(string text)
    {
        var root = Rewrite(JsonElement.Parse(text.TrimStart('\ufeff')), NullNamespace);
        return Schema.Parse((root is JsonValue ? new JsonObject { ["type"] = root } : root).ToJsonString(), names);
    }

    private JsonNode Rewrite(JsonElement type, string prefix)
    {
        budget.Check();
        return type.ValueKind switch
        {
            JsonValueKind.String => Resolve(type.GetString()!, prefix),
            JsonValueKind.Array => new JsonArray([.. type.EnumerateArray().Select(branch => Rewrite(branch, prefix))]),
            _ when Required(type, "type") is { ValueKind: not JsonValueKind.String } inner => Rewrite(inner, prefix),
            _ => RewriteObject(type, prefix),
        };
    }

    private string Resolve(string name, string prefix) =>
        name is "null" or "boolean" or "int" or "long" or "float" or "double" or "bytes" or "string" ? name
        : defined.TryGetValue(Qualify(name, prefix), out var known) || defined.TryGetValue(NullNamespace + name, out known) ? known
        : throw new FormatException($"the type '{name}' is not defined; define it before it is used, or add a reference");

    private JsonNode RewriteObject(JsonElement type, string prefix)
    {
        var kind = Required(type, "type").GetString()!;
        var result = Copy(type);
        if (result.Remove("logicalType", out var logicalType))
        {
            result[LogicalTypeProperty] = logicalType;
        }

        if (kind is "array" or "map")
        {
            var member = kind == "array" ? "items" : "values";
            result[member] = Rewrite(Required(type, member), prefix);
            return result;
        }

        if (kind is not ("record" or "error" or "enum" or "fixed"))
        {
            result["type"] = Resolve(kind, prefix);
            return result;
        }

        prefix = (string?)result["namespace"] switch { null => prefix, "" => NullNamespace, var space => space + "." };
        var name = Qualify(Required(type, "name").GetString()!, prefix);
        if (name.Length > 1_024)
        {
            throw new FormatException("a full name exceeds 1024 characters");
        }

        if (!defined.Add(name))
        {
            return source.Lenient ? name : throw new FormatException($"the type '{result["name"]}' is defined twice");
        }

        result["name"] = name;
        result.Remove("namespace");
        if (kind is "record" or "error")
        {
            var inner = name[..(name.LastIndexOf('.') + 1)];
            result["fields"] = new JsonArray([.. Required(type, "fields").EnumerateArray().Select(field => RewriteField(field, inner))]);
        }

        return result;
    }

    private JsonObject RewriteField(JsonElement field, string prefix)
    {
        var type = Rewrite(Required(field, "type"), prefix);
        var result = Copy(field);
        result["type"] = type;
        if (field.TryGetProperty("default", out var value))
        {
            result[DefaultProperty] = value.GetRawText();
        }

        return result;
    }

    private JsonObject Copy(JsonElement element)
    {
        var copy = new JsonObject();
        foreach (var property in element.EnumerateObject())
        {
            budget.Check();
            if (!(source.Lenient && property.Name is "aliases" or "order" or "doc" or "default"))
            {
                copy[property.Name] = property.Value.ValueKind switch
                {
                    JsonValueKind.Object => JsonObject.Create(property.Value),
                    JsonValueKind.Array => JsonArray.Create(property.Value),
                    _ => JsonValue.Create(property.Value),
                };
            }
        }

        return copy;
    }

    private static JsonElement Required(JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null
            ? value
            : throw new FormatException($"expected an object with '{name}', found {element.GetRawText()}");
}
