using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Schemas;
using static ActorBroker.Connect.Serdes.JsonSchemaPayloads;
using Keywords = System.Collections.Generic.List<System.Collections.Generic.KeyValuePair<string, System.Text.Json.Nodes.JsonNode?>>;

namespace ActorBroker.Connect.Serdes;

/// <summary>Maps one JSON Schema, with its references, to a Connect schema.</summary>
internal sealed class JsonSchemaToConnect(
    JsonSchemaDocuments documents, JsonSchemaConverterOptions options, JsonSchemaPayloads payloads, WorkBudget budget)
{
    private static readonly ConnectSchema Untyped = ConnectSchema.String with { Name = UntypedName, IsOptional = true };

    private readonly Stack<(JsonObject[] Properties, RecursionTarget Target)> enclosing = [];
    private readonly HashSet<JsonNode> dictionaries = [];

    /// <summary>Returns null for a schema that allows any type.</summary>
    public ConnectSchema? MapRoot(int? version) =>
        Map(documents.Root, 0) is { Name: not UntypedName } schema ? schema with { Version = schema.Version ?? version } : null;

    private static JsonNode? First(Keywords keywords, string name) => keywords.Find(keyword => keyword.Key == name).Value;

    private static IEnumerable<T> Every<T>(Keywords keywords, string name) =>
        keywords.Where(keyword => keyword.Key == name).Select(static keyword => keyword.Value).OfType<T>();

    private static List<JsonNode?> Symbols(Keywords keywords) =>
        First(keywords, "enum") is JsonArray symbols ? [.. symbols] : First(keywords, "const") is { } only ? [only] : [];

    private static List<string> StringSymbols(Keywords keywords) => [.. Symbols(keywords).Select(SchemaJson.TextOf).OfType<string>()];

    /// <summary>Returns the declared types, or those that other keywords imply.</summary>
    private static List<string> TypesOf(Keywords keywords) => First(keywords, "type") switch
    {
        JsonArray types => [.. types.Select(static type => $"{type}")],
        { } type => [$"{type}"],
        _ when First(keywords, "properties") is not null => ["object"],
        _ when First(keywords, "additionalProperties") is JsonObject => ["object"],
        _ when First(keywords, "items") is not null => ["array"],
        _ => [.. Symbols(keywords).Select(TypeOf).Distinct()],
    };

    private static string TypeOf(JsonNode? value) => (value?.GetValueKind() ?? JsonValueKind.Null) switch
    {
        JsonValueKind.True or JsonValueKind.False => "boolean",
        var kind => kind.ToString().ToLowerInvariant(),
    };

    /// <summary>A null member stands for the type <c>null</c>.</summary>
    private static ConnectSchema Union(List<ConnectSchema?> members)
    {
        var union = members.OfType<ConnectSchema>().ToList() switch
        {
            [] => Untyped,
            [var only] => only,
            var several =>
                ConnectSchema.Struct(several.Select(static (one, i) => new ConnectField($"{UnionName}.field.{i}", one.Optional())))
                with { Name = UnionName },
        };
        return members.Exists(static member => member is not { IsOptional: false }) ? union.Optional() : union;
    }

    /// <summary>Lists a schema's keywords, followed by those of its <c>$ref</c> and <c>allOf</c>.</summary>
    private Keywords Collect(JsonNode? node, int depth)
    {
        budget.Check();
        if (depth > WorkBudget.MaxDepth)
        {
            throw new FormatException($"it has over {WorkBudget.MaxDepth} levels, or is recursive other than through an object's property");
        }

        if (node is not JsonObject schema)
        {
            return [];
        }

        var target = SchemaJson.TextOf(schema["$ref"]) is { } reference ? documents.Resolve(schema, reference) : null;
        return [.. schema, .. (schema["allOf"] as JsonArray ?? []).Prepend(target).SelectMany(part => Collect(part, depth + 1))];
    }

    private ConnectSchema Map(JsonNode? node, int depth) => Map(Collect(node, depth), depth) ?? Untyped;

    private ConnectSchema? Map(Keywords keywords, int depth)
    {
        var types = TypesOf(keywords);
        var branches = (First(keywords, "oneOf") ?? First(keywords, "anyOf")) as JsonArray ?? [];
        var alternatives = branches.Select(branch => Collect(branch, depth + 1)).ToList();
        var addsFields = alternatives.Exists(static branch => First(branch, "properties") is not null);
        if (types.Count == 0 || addsFields)
        {
            var shared = keywords.FindAll(static keyword => keyword.Key is "type" or "properties" or "required");
            return Annotate(Union(alternatives.ConvertAll(branch => Map([.. branch, .. shared], depth + 1))), keywords);
        }

        return types is ["null"] ? null : Annotate(Union(types.ConvertAll(type => MapType(type, keywords, depth + 1))), keywords);
    }

    private ConnectSchema? MapType(string type, Keywords keywords, int depth) => (type, $"{First(keywords, "connect.type")}") switch
    {
        ("null", _) => null,
        (_, ("int8" or "int16" or "int32" or "int64" or "float32" or "float64" or "bytes") and var exact) =>
            ConnectSchema.Primitive(Enum.Parse<ConnectType>(exact, ignoreCase: true)),
        ("integer", _) => ConnectSchema.Int64,
        ("number", _) => ConnectSchema.Float64,
        ("boolean", _) => ConnectSchema.Boolean,
        ("string", _) when StringSymbols(keywords) is [_, ..] symbols => ConnectSchema.String with
        {
            Parameters = [new(EnumParameter, ""), .. symbols.Select(static name => KeyValuePair.Create($"{EnumParameter}.{name}", name))],
        },
        ("string", _) => ConnectSchema.String,
        ("array", "map") when First(Collect(First(keywords, "items"), depth), "properties") is JsonObject entry =>
            ConnectSchema.Map(Map(entry["key"], depth), Map(entry["value"], depth)),
        ("array", _) => ConnectSchema.Array(Map(First(keywords, "items"), depth)),
        (_, "map") => ConnectSchema.Map(ConnectSchema.String, Map(First(keywords, "additionalProperties"), depth)),
        _ when IsDictionary(keywords) => ConnectSchema.Map(ConnectSchema.String, MapDictionaryValues(keywords, depth)),
        _ => MapObject(keywords, depth),
    };

    /// <summary>A struct would have no fields, and so lose all data. An empty struct itself has <c>"properties":{}</c>.</summary>
    private static bool IsDictionary(Keywords keywords) => !Every<JsonObject>(keywords, "properties").Any(static one => one.Count > 0)
        && (First(keywords, "patternProperties") is not null || (First(keywords, "additionalProperties") is { } others
            ? others.GetValueKind() != JsonValueKind.False
            : First(keywords, "properties") is null));

    /// <summary>Values of several schemas are untyped, and so are values that are recursive other than through a property.</summary>
    private ConnectSchema MapDictionaryValues(Keywords keywords, int depth)
    {
        var (others, level) = (First(keywords, "additionalProperties"), enclosing.Count);
        var schemas = Every<JsonObject>(keywords, "patternProperties").SelectMany(static patterns => patterns.Select(one => one.Value));
        if (schemas.Append(others).Where(static one => one?.GetValueKind() != JsonValueKind.False).ToList() is not [{ } only]
            || !dictionaries.Add(only))
        {
            return Untyped;
        }

        try
        {
            return Map(only, depth);
        }
        catch (FormatException)
        {
            while (enclosing.Count > level)
            {
                enclosing.Pop();
            }

            return Untyped;
        }
        finally
        {
            dictionaries.Remove(only);
        }
    }

    private ConnectSchema MapObject(Keywords keywords, int depth)
    {
        var properties = Every<JsonObject>(keywords, "properties").ToArray();
        if (enclosing.FirstOrDefault(outer => outer.Properties.SequenceEqual(properties)).Target is { } target)
        {
            return target.CreateReference(null);
        }

        enclosing.Push((properties, new()));
        var required = Every<JsonArray>(keywords, "required").SelectMany(static names => names.Select(SchemaJson.TextOf)).ToHashSet();
        var result = ConnectSchema.Struct(
            from property in properties.SelectMany(static declared => declared).GroupBy(static one => one.Key)
            let merged = property.SelectMany(one => Collect(one.Value, depth)).ToList()
            let schema = Map(merged, depth) ?? Untyped
            let isOptional = options.OptionalForNonRequired && !required.Contains(property.Key)
            orderby (int?)First(merged, "connect.index") ?? int.MaxValue
            select new ConnectField(property.Key, isOptional ? schema.Optional() : schema));
        return enclosing.Pop().Target.Schema = result;
    }

    private ConnectSchema Annotate(ConnectSchema schema, Keywords keywords)
    {
        var parameters = First(keywords, "connect.parameters") as JsonObject ?? [];
        schema = parameters.Aggregate(schema, static (result, parameter) => result.WithParameter(parameter.Key, $"{parameter.Value}")) with
        {
            Name = schema.Name ?? SchemaJson.TextOf(First(keywords, "title")),
            Doc = schema.Doc ?? SchemaJson.TextOf(First(keywords, "description")),
            Version = schema.Version ?? (int?)First(keywords, "connect.version"),
        };
        return First(keywords, "default") is { } value
            ? schema with { Default = payloads.Read(schema, JsonElement.Parse(value.ToJsonString()), budget, value.GetPath()) }
            : schema;
    }
}
