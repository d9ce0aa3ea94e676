using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using static ActorBroker.Schemas.SchemaJson;

namespace ActorBroker.Schemas;

/// <summary>Validates the keywords of one subschema and converts them to shapes. Keywords of other drafts are ignored.</summary>
internal sealed class JsonSubschemaReader(JsonObject schema, JsonShapeLoader loader, JsonSchemaDocuments documents, WorkBudget budget)
{
    private readonly int draft = documents.DraftOf(schema);

    public void ReadInto(JsonShape shape)
    {
        shape.Branches = draft <= 7 && Has("$ref")
            ? [ReadConstraint("$ref")!]
            : [.. ReadTypes(shape), .. schema.Select(keyword => ReadConstraint(keyword.Key)).OfType<JsonShape>()];
        shape.Kind = shape.Branches.Length switch { 0 => JsonShapeKind.Any, 1 => JsonShapeKind.Alias, _ => JsonShapeKind.AllOf };
        shape.IsImplicit = true;
        shape.HasDefault = Has("default");
    }

    public void ValidateUnusedKeywords()
    {
        foreach (var (keyword, _) in schema)
        {
            if (keyword is "$schema" or "$id" or "title" or "description" or "format")
            {
                Text(keyword);
            }
            else if (keyword is "definitions" or "$defs")
            {
                Named(keyword, Subschema);
            }
        }
    }

    private bool Has(string keyword) => schema.ContainsKey(keyword) && IsInDraft(keyword);

    private bool IsInDraft(string keyword) => keyword switch
    {
        "const" or "contains" or "propertyNames" => draft >= 6,
        "if" or "then" or "else" => draft >= 7,
        "dependencies" => draft <= 7,
        "dependentRequired" or "dependentSchemas" or "minContains" or "maxContains" => draft >= 2019,
        "unevaluatedItems" or "unevaluatedProperties" => draft >= 2019,
        "$recursiveRef" => draft == 2019,
        "additionalItems" => draft < 2020,
        "$dynamicRef" or "prefixItems" => draft == 2020,
        _ => true,
    };

    private JsonShape? ReadConstraint(string keyword) => !IsInDraft(keyword) ? null : keyword switch
    {
        "$ref" => loader.ShapeOf(documents.Resolve(schema, Text(keyword))),
        "$recursiveRef" or "$dynamicRef" => AnyOf([.. documents.DynamicTargets(schema, Text(keyword)).Select(loader.ShapeOf)]),
        "allOf" => Combine(JsonShapeKind.AllOf, keyword),
        "anyOf" => Combine(JsonShapeKind.AnyOf, keyword),
        "oneOf" => Combine(JsonShapeKind.OneOf, keyword),
        "not" => new JsonShape(JsonShapeKind.Not) { Branches = [Subschema(schema, keyword)] },
        "if" => new JsonShape(JsonShapeKind.Conditional)
        {
            Branches = [Subschema(schema, keyword), Optional("then") ?? JsonShape.Any, Optional("else") ?? JsonShape.Any],
        },
        "const" => Enumeration([schema[keyword]]),
        "enum" => Enumeration(schema[keyword] as JsonArray ?? throw Expected(schema, keyword, "an array")),
        _ => null,
    };

    private static JsonShape AnyOf(JsonShape[] targets) =>
        targets is [var only] ? only : new(JsonShapeKind.AnyOf) { IsImplicit = true, Branches = targets };

    private JsonShape Enumeration(IEnumerable<JsonNode?> values) =>
        new(JsonShapeKind.Enum) { Values = values.Select(value => CanonicalJsonWriter.IdentityOf(value, budget)).ToHashSet() };

    private JsonShape Combine(JsonShapeKind kind, string keyword)
    {
        var branches = Subschemas(keyword);
        foreach (var (index, branch) in branches.Index())
        {
            var text = CanonicalJsonWriter.IdentityOf(schema[keyword]![index], budget);
            branch.Fingerprint = text.Length <= 64 ? text : Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        }

        return branches.Length > 0
            ? new JsonShape(kind) { Branches = [.. branches.DistinctBy(static branch => branch.Fingerprint)] }
            : throw Expected(schema, keyword, "at least one schema");
    }

    private IEnumerable<JsonShape> ReadTypes(JsonShape owner)
    {
        var implied = new List<JsonShape>();
        foreach (var (keyword, _) in schema)
        {
            if (ImpliedType(keyword) is { } kind && !implied.Exists(shape => shape.Kind == kind))
            {
                implied.Add(new JsonShape(kind) { IsImplicit = true, Keywords = ReadKeywords(kind, owner) });
            }
        }

        JsonShape Declared(string? name)
        {
            var kind = TypeNamed(name);
            var keywords = implied.Find(shape => shape.Kind == (kind == JsonShapeKind.Integer ? JsonShapeKind.Number : kind))?.Keywords;
            return new JsonShape(kind) { Keywords = keywords ?? JsonTypeKeywords.None };
        }

        return !Has("type") ? implied
            : schema["type"] is not JsonArray { Count: > 0 } names ? [Declared(TextOf(schema["type"]))]
            : [new JsonShape(JsonShapeKind.AnyOf) { IsImplicit = true, Branches = [.. names.Select(TextOf).Distinct().Select(Declared)] }];
    }

    private JsonShapeKind TypeNamed(string? name) => name switch
    {
        "null" => JsonShapeKind.Null,
        "boolean" => JsonShapeKind.Boolean,
        "integer" => JsonShapeKind.Integer,
        "number" => JsonShapeKind.Number,
        "string" => JsonShapeKind.String,
        "array" => JsonShapeKind.Array,
        "object" => JsonShapeKind.Object,
        _ => throw Expected(schema, "type", "\"null\", \"boolean\", \"integer\", \"number\", \"string\", \"array\" or \"object\""),
    };

    private JsonShapeKind? ImpliedType(string keyword) => !IsInDraft(keyword) ? null : keyword switch
    {
        "minLength" or "maxLength" or "pattern" => JsonShapeKind.String,
        "minimum" or "maximum" or "exclusiveMinimum" or "exclusiveMaximum" or "multipleOf" => JsonShapeKind.Number,
        "items" or "prefixItems" or "additionalItems" or "unevaluatedItems" or "minItems" or "maxItems" or "uniqueItems"
            or "contains" or "minContains" or "maxContains" => JsonShapeKind.Array,
        "properties" or "patternProperties" or "additionalProperties" or "unevaluatedProperties" or "propertyNames" or "required"
            or "minProperties" or "maxProperties" or "dependencies" or "dependentRequired" or "dependentSchemas" => JsonShapeKind.Object,
        _ => null,
    };

    private JsonTypeKeywords ReadKeywords(JsonShapeKind kind, JsonShape owner) => kind switch
    {
        JsonShapeKind.String => ReadString(),
        JsonShapeKind.Number => ReadNumber(),
        JsonShapeKind.Array => ReadArray(owner),
        _ => ReadObject(owner),
    };

    private JsonTypeKeywords ReadString()
    {
        var pattern = Has("pattern") ? Text("pattern") : null;
        if (pattern is not null)
        {
            loader.PatternOf(pattern, schema, "pattern");
        }

        return new JsonTypeKeywords { Bounds = Counts("minLength", "maxLength"), Pattern = pattern };
    }

    private JsonTypeKeywords ReadNumber()
    {
        var bounds = new Dictionary<string, ExactNumber>();
        foreach (var (inclusive, exclusive) in new[] { ("minimum", "exclusiveMinimum"), ("maximum", "exclusiveMaximum") })
        {
            var isExclusive = draft == 4 && Flag(exclusive);
            if (Has(inclusive))
            {
                bounds[isExclusive ? exclusive : inclusive] = Number(inclusive);
            }

            if (draft > 4 && Has(exclusive))
            {
                bounds[exclusive] = Number(exclusive);
            }
        }

        ExactNumber? multiple = Has("multipleOf") ? Number("multipleOf") : null;
        return multiple is { Significand.Sign: <= 0 }
            ? throw Expected(schema, "multipleOf", "a positive number")
            : new JsonTypeKeywords { Bounds = bounds, MultipleOf = multiple };
    }

    private JsonTypeKeywords ReadArray(JsonShape owner)
    {
        var itemsIsTuple = schema["items"] is JsonArray;
        if (itemsIsTuple && draft == 2020)
        {
            throw Expected(schema, "items", "a schema; draft 2020-12 lists the items of a tuple in prefixItems");
        }

        var rest = itemsIsTuple ? FirstOf("additionalItems", "unevaluatedItems") : FirstOf("items", "additionalItems", "unevaluatedItems");
        var bounds = Counts("minItems", "maxItems", "minContains", "maxContains");
        if (Has("contains"))
        {
            bounds.TryAdd("minContains", ExactNumber.One);
        }

        return new JsonTypeKeywords
        {
            Bounds = bounds,
            UniqueItems = Flag("uniqueItems"),
            Tuple = itemsIsTuple ? Subschemas("items") : Has("prefixItems") ? Subschemas("prefixItems") : [],
            Contains = Optional("contains"),
            Rest = rest.Shape,
            RestKeyword = rest.Keyword,
            EvaluatedBy = rest.Keyword == "unevaluatedItems" ? owner : null,
        };
    }

    private JsonTypeKeywords ReadObject(JsonShape owner)
    {
        var rest = FirstOf("additionalProperties", "unevaluatedProperties");
        var (required, dependent) = (new Dictionary<string, string[]>(), new Dictionary<string, JsonShape>());
        foreach (var entries in new[] { "dependencies", "dependentRequired", "dependentSchemas" }.Where(Has).Select(Members))
        {
            foreach (var (name, value) in budget.Each(entries))
            {
                if (value is JsonArray)
                {
                    required[name] = Strings(entries, name);
                }
                else
                {
                    dependent[name] = Subschema(entries, name);
                }
            }
        }

        return new JsonTypeKeywords
        {
            Bounds = Counts("minProperties", "maxProperties"),
            Properties = Named("properties", Subschema),
            PatternProperties = Named("patternProperties", (all, name) => (loader.PatternOf(name, all, name), Subschema(all, name))),
            PropertyNames = Optional("propertyNames"),
            Required = new HashSet<string>(Has("required") ? Strings(schema, "required") : []),
            DependentRequired = required,
            DependentSchemas = dependent,
            Rest = rest.Shape,
            RestKeyword = rest.Keyword,
            EvaluatedBy = rest.Keyword == "unevaluatedProperties" ? owner : null,
        };
    }

    /// <summary>Validates all of the keywords, although the first one present leaves nothing for the others to match.</summary>
    private (string? Keyword, JsonShape Shape) FirstOf(params string[] keywords) =>
        keywords.Where(Has).Select(keyword => (keyword, Subschema(schema, keyword))).ToArray() is [var first, ..]
            ? first
            : (null, JsonShape.Any);

    private JsonShape Subschema(JsonObject parent, string key) => loader.ShapeOf(parent[key] ?? throw Expected(parent, key, "a schema"));

    private JsonShape? Optional(string keyword) => Has(keyword) ? Subschema(schema, keyword) : null;

    private JsonShape[] Subschemas(string keyword) => schema[keyword] is JsonArray items && !items.Contains(null)
        ? [.. items.Select(item => loader.ShapeOf(item!))]
        : throw Expected(schema, keyword, "an array of schemas");

    private JsonObject Members(string keyword) => schema[keyword] as JsonObject ?? throw Expected(schema, keyword, "an object");

    private Dictionary<string, T> Named<T>(string keyword, Func<JsonObject, string, T> read) =>
        Has(keyword) && Members(keyword) is var all ? all.ToDictionary(static entry => entry.Key, entry => read(all, entry.Key)) : [];

    private string Text(string keyword) => TextOf(schema[keyword]) ?? throw Expected(schema, keyword, "a string");

    private ExactNumber Number(string keyword) =>
        ExactNumber.Parse(NumberOf(schema[keyword]) ?? throw Expected(schema, keyword, "a number"));

    private bool Flag(string keyword) => Has(keyword) && schema[keyword]?.GetValueKind() switch
    {
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        _ => throw Expected(schema, keyword, "true or false"),
    };

    private Dictionary<string, ExactNumber> Counts(params string[] keywords) => keywords.Where(Has).ToDictionary(
        static keyword => keyword,
        keyword => Number(keyword) is { Significand.Sign: >= 0 } count && count.IsMultipleOf(ExactNumber.One)
            ? count
            : throw Expected(schema, keyword, "a non-negative integer"));
}
