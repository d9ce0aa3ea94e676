using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Json.Schema;

namespace ActorBroker.Schemas;

/// <summary>
/// Bundles schemas of any draft into one 2020-12 schema for JsonSchema.Net, which lacks draft 4. In the result, every
/// reference is local, every pattern has a timeout, and every subschema has a <see cref="BudgetKeyword"/>.
/// </summary>
internal sealed class JsonSchemaCompiler(JsonSchemaDocuments documents, WorkBudget budget)
{
    private readonly OrderedDictionary<JsonNode, string> definitions = [];
    private readonly Dictionary<string, JsonSchema> compiled = [];

    /// <summary>For each schema, the subschemas that apply to the same value. A cycle among these never terminates.</summary>
    private readonly Dictionary<JsonNode, List<JsonNode>> inPlace = [];

    static JsonSchemaCompiler()
    {
        SchemaKeywordRegistry.Register<BudgetKeyword>();
        SchemaKeywordRegistry.Register<ResolvedRefKeyword>();
    }

    public JsonSchema Compile()
    {
        var root = Reference(documents.Root);
        for (var i = 0; i < definitions.Count; i++)
        {
            var (node, name) = definitions.GetAt(i);
            compiled[name] = Build(node);
        }

        foreach (var node in definitions.Keys)
        {
            RejectCycles(node, []);
        }

        return root.Defs(compiled);
    }

    private void RejectCycles(JsonNode node, HashSet<JsonNode> path)
    {
        budget.Check(path.Count);
        if (!path.Add(node))
        {
            throw new FormatException($"the references at {node.GetPath()} form a cycle that never enters a property or item");
        }

        inPlace.Remove(node, out var children);
        children?.ForEach(child => RejectCycles(child, path));
        path.Remove(node);
    }

    private JsonSchemaBuilder Reference(JsonNode target)
    {
        definitions.TryAdd(target, $"d{definitions.Count}");
        var builder = new JsonSchemaBuilder();
        builder.Add(new ResolvedRefKeyword(() => compiled[definitions[target]]));
        return builder;
    }

    private JsonSchema Build(JsonNode? node)
    {
        budget.Check();
        if (node is not JsonObject schema)
        {
            // The library's boolean schemas are shared instances with mutable caches, and would skip the budget.
            return node?.GetValueKind() is JsonValueKind.True or JsonValueKind.False
                ? (bool)node ? Start() : Start().Not(Start())
                : throw Expected(node, "a schema");
        }

        inPlace[schema] = [];
        var draft = documents.DraftOf(schema);
        if (draft <= 7 && schema.ContainsKey("$ref"))
        {
            return Start().AllOf(Conjuncts(schema, "$ref", schema["$ref"], draft));
        }

        var patterns = schema["patternProperties"] is { } given
            ? Members(given).ToDictionary(one => Pattern(one.Key), one => Build(one.Value))
            : [];
        var builder = Start((bool?)schema["uniqueItems"] == true, [.. patterns.Keys]);
        if (patterns.Count > 0)
        {
            builder.Add(new PatternPropertiesKeyword(patterns));
        }

        var conjuncts = new List<JsonSchema>();
        foreach (var (name, value) in schema)
        {
            conjuncts.AddRange(Conjuncts(schema, name, value, draft));
            if ((Applicator(schema, name, value, draft) ?? Assertion(schema, name, value, draft)) is { } keyword)
            {
                builder.Add(keyword);
            }
        }

        return conjuncts.Count == 0 ? builder : builder.AllOf(conjuncts);
    }

    private static JsonSchemaBuilder Start(bool uniqueItems = false, Regex[]? namePatterns = null)
    {
        var builder = new JsonSchemaBuilder();
        builder.Add(new BudgetKeyword(uniqueItems, namePatterns ?? []));
        return builder;
    }

    private JsonNode InPlace(JsonObject parent, JsonNode? child)
    {
        inPlace[parent].Add(child ?? throw Expected(parent, "a schema instead of null"));
        return child;
    }

    private JsonSchema[] Branches(JsonObject schema, JsonNode? list) => list is JsonArray { Count: > 0 } branches
        ? [.. branches.Select(branch => Build(InPlace(schema, branch)))]
        : throw Expected(list, "an array of schemas");

    private JsonSchema[] Conjuncts(JsonObject schema, string name, JsonNode? value, int draft) => (name, draft) switch
    {
        ("allOf", _) => Branches(schema, value),
        ("$ref", _) => [Reference(InPlace(schema, documents.Resolve(schema, Text(value))))],
        ("$recursiveRef", 2019) or ("$dynamicRef", 2020) => [Reference(InPlace(schema, documents.ResolveDynamic(schema, Text(value))))],
        ("dependencies", <= 7) or ("dependentSchemas" or "dependentRequired", >= 2019) =>
        [
            .. Members(value).Select(dependency => Start().DependentSchemas((
                dependency.Key,
                dependency.Value is JsonArray names
                    ? Start().Required(names.Select(Text)).Build()
                    : Build(InPlace(schema, dependency.Value))))
                .Build()),
        ],
        _ => [],
    };

    private IJsonSchemaKeyword? Applicator(JsonObject schema, string name, JsonNode? value, int draft) => (name, draft) switch
    {
        ("anyOf", _) => new AnyOfKeyword(Branches(schema, value)),
        ("oneOf", _) => new OneOfKeyword(Branches(schema, value)),
        ("not", _) => new NotKeyword(Build(InPlace(schema, value))),
        ("if", >= 7) => new IfKeyword(Build(InPlace(schema, value))),
        ("then", >= 7) => new ThenKeyword(Build(InPlace(schema, value))),
        ("else", >= 7) => new ElseKeyword(Build(InPlace(schema, value))),
        ("properties", _) => new PropertiesKeyword(Members(value).ToDictionary(static one => one.Key, one => Build(one.Value))),
        ("additionalProperties", _) => new AdditionalPropertiesKeyword(Build(value)),
        ("propertyNames", >= 6) => new PropertyNamesKeyword(Build(value)),
        ("items", < 2020) or ("prefixItems", 2020) when value is JsonArray tuple =>
            tuple.Count == 0 ? null : new PrefixItemsKeyword(tuple.Select(Build)),
        ("prefixItems", 2020) => throw Expected(value, "an array of schemas"),
        ("items", _) => new ItemsKeyword(Build(value)),
        ("additionalItems", < 2020) when schema["items"] is JsonArray => new ItemsKeyword(Build(value)),
        ("contains", >= 6) => new ContainsKeyword(Build(value)),
        ("unevaluatedItems", >= 2019) => new UnevaluatedItemsKeyword(Build(value)),
        ("unevaluatedProperties", >= 2019) => new UnevaluatedPropertiesKeyword(Build(value)),
        _ => null,
    };

    private IJsonSchemaKeyword? Assertion(JsonObject schema, string name, JsonNode? value, int draft) => (name, draft) switch
    {
        ("pattern", _) => new PatternKeyword(Pattern(Text(value))),
        ("minimum", 4) when (bool?)schema["exclusiveMinimum"] == true => new ExclusiveMinimumKeyword(Bound(value)),
        ("maximum", 4) when (bool?)schema["exclusiveMaximum"] == true => new ExclusiveMaximumKeyword(Bound(value)),
        ("minimum", _) => new MinimumKeyword(Bound(value)),
        ("maximum", _) => new MaximumKeyword(Bound(value)),
        ("exclusiveMinimum", >= 6) => new ExclusiveMinimumKeyword(Bound(value)),
        ("exclusiveMaximum", >= 6) => new ExclusiveMaximumKeyword(Bound(value)),
        ("multipleOf", _) => Bound(value) > 0 ? new MultipleOfKeyword(Bound(value)) : throw Expected(value, "a positive number"),
        ("type" or "enum" or "required" or "minLength" or "maxLength" or "minItems" or "maxItems" or "minProperties" or "maxProperties", _)
            or ("const", >= 6) or ("minContains" or "maxContains", >= 2019) => ParseKeyword(schema, name, value),
        _ => null,
    };

    private static IJsonSchemaKeyword ParseKeyword(JsonObject schema, string name, JsonNode? value)
    {
        try
        {
            return JsonSchema.FromText($"{{\"{name}\":{value?.ToJsonString() ?? "null"}}}").Keywords!.Single();
        }
        catch (JsonException problem)
        {
            throw new FormatException($"{schema.GetPath()}.{name}: {problem.Message}", problem);
        }
    }

    private Regex Pattern(string pattern)
    {
        budget.Check();
        return pattern.Length <= 4_096
            ? new Regex(pattern, RegexOptions.ECMAScript, TimeSpan.FromSeconds(1))
            : throw new FormatException("a pattern exceeds 4096 characters");
    }

    /// <summary>The library compares decimals, but generated schemas often state the range of a double.</summary>
    private static decimal Bound(JsonNode? value) => value?.GetValueKind() != JsonValueKind.Number ? throw Expected(value, "a number")
        : value.AsValue().TryGetValue(out decimal exact) ? exact
        : decimal.CreateSaturating((double)value);

    private static string Text(JsonNode? value) =>
        value?.GetValueKind() == JsonValueKind.String ? (string)value! : throw Expected(value, "a string");

    private static JsonObject Members(JsonNode? value) => value as JsonObject ?? throw Expected(value, "an object");

    private static FormatException Expected(JsonNode? node, string what) =>
        new(node is null ? $"expected {what}, found null" : $"{node.GetPath()}: expected {what}");
}
