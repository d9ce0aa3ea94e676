using System.Text.Json.Nodes;
using Json.Schema;

namespace ActorBroker.Schemas;

/// <summary>
/// Bundles schemas of any draft into one 2020-12 schema for JsonSchema.Net, which lacks draft 4. In the result, every
/// reference is local, every pattern has a timeout, and every subschema has a <see cref="BudgetKeyword"/>.
/// The documents must have passed <see cref="JsonShapeLoader"/>, which rejects invalid keywords and cycles.
/// </summary>
internal sealed class JsonSchemaCompiler(JsonSchemaDocuments documents, WorkBudget budget)
{
    private readonly OrderedDictionary<JsonNode, string> definitions = [];
    private readonly Dictionary<string, JsonSchema> compiled = [];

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

        return root.Defs(compiled);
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
            return (bool)node! ? Start() : Start().Not(Start());
        }

        var draft = documents.DraftOf(schema);
        if (draft <= 7 && schema.ContainsKey("$ref"))
        {
            return Start().AllOf(Conjuncts(schema, "$ref", schema["$ref"], draft));
        }

        var patterns = schema["patternProperties"] is { } given
            ? Members(given).ToDictionary(one => Pattern(one.Key), one => Build(one.Value))
            : [];
        var pattern = schema["pattern"] is { } text ? Pattern(Text(text)) : null;
        var builder = Start((bool?)schema["uniqueItems"] == true, [.. patterns.Keys], pattern);
        if (patterns.Count > 0)
        {
            builder.Add(new PatternPropertiesKeyword(patterns.ToDictionary(static one => one.Key.Regex, static one => one.Value)));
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

    private static JsonSchemaBuilder Start(
        bool uniqueItems = false, JsonSchemaPattern[]? namePatterns = null, JsonSchemaPattern? pattern = null)
    {
        var builder = new JsonSchemaBuilder();
        builder.Add(new BudgetKeyword(uniqueItems, namePatterns ?? [], pattern));
        return builder;
    }

    private JsonSchema[] Branches(JsonNode? list) => [.. list!.AsArray().Select(Build)];

    private JsonSchema[] Conjuncts(JsonObject schema, string name, JsonNode? value, int draft) => (name, draft) switch
    {
        ("allOf", _) => Branches(value),
        ("$ref", _) => [Reference(documents.Resolve(schema, Text(value)))],
        ("$recursiveRef", 2019) or ("$dynamicRef", 2020) => [Reference(documents.ResolveDynamic(schema, Text(value)))],
        ("dependencies", <= 7) or ("dependentSchemas" or "dependentRequired", >= 2019) =>
        [
            .. Members(value).Select(dependency => Start().DependentSchemas((
                dependency.Key,
                dependency.Value is JsonArray names
                    ? Start().Required(names.Select(Text)).Build()
                    : Build(dependency.Value)))
                .Build()),
        ],
        _ => [],
    };

    private IJsonSchemaKeyword? Applicator(JsonObject schema, string name, JsonNode? value, int draft) => (name, draft) switch
    {
        ("anyOf", _) => new AnyOfKeyword(Branches(value)),
        ("oneOf", _) => new OneOfKeyword(Branches(value)),
        ("not", _) => new NotKeyword(Build(value)),
        ("if", >= 7) => new IfKeyword(Build(value)),
        ("then", >= 7) when schema.ContainsKey("if") => new ThenKeyword(Build(value)),
        ("else", >= 7) when schema.ContainsKey("if") => new ElseKeyword(Build(value)),
        ("properties", _) => new PropertiesKeyword(Members(value).ToDictionary(static one => one.Key, one => Build(one.Value))),
        ("additionalProperties", _) => new AdditionalPropertiesKeyword(Build(value)),
        ("propertyNames", >= 6) => new PropertyNamesKeyword(Build(value)),
        ("items", < 2020) or ("prefixItems", 2020) when value is JsonArray tuple =>
            tuple.Count == 0 ? null : new PrefixItemsKeyword(tuple.Select(Build)),
        ("items", _) => new ItemsKeyword(Build(value)),
        ("additionalItems", < 2020) when schema["items"] is JsonArray => new ItemsKeyword(Build(value)),
        ("contains", >= 6) => new ContainsKeyword(Build(value)),
        ("unevaluatedItems", >= 2019) => new UnevaluatedItemsKeyword(Build(value)),
        ("unevaluatedProperties", >= 2019) => new UnevaluatedPropertiesKeyword(Build(value)),
        _ => null,
    };

    private IJsonSchemaKeyword? Assertion(JsonObject schema, string name, JsonNode? value, int draft) => (name, draft) switch
    {
        ("minimum", 4) when (bool?)schema["exclusiveMinimum"] == true => new ExclusiveMinimumKeyword(Bound(value)),
        ("maximum", 4) when (bool?)schema["exclusiveMaximum"] == true => new ExclusiveMaximumKeyword(Bound(value)),
        ("minimum", _) => new MinimumKeyword(Bound(value)),
        ("maximum", _) => new MaximumKeyword(Bound(value)),
        ("exclusiveMinimum", >= 6) => new ExclusiveMinimumKeyword(Bound(value)),
        ("exclusiveMaximum", >= 6) => new ExclusiveMaximumKeyword(Bound(value)),
        ("multipleOf", _) => new MultipleOfKeyword(Bound(value)),
        ("minLength", _) => new MinLengthKeyword(Count(value)),
        ("maxLength", _) => new MaxLengthKeyword(Count(value)),
        ("minItems", _) => new MinItemsKeyword(Count(value)),
        ("maxItems", _) => new MaxItemsKeyword(Count(value)),
        ("minProperties", _) => new MinPropertiesKeyword(Count(value)),
        ("maxProperties", _) => new MaxPropertiesKeyword(Count(value)),
        ("minContains", >= 2019) => new MinContainsKeyword(Count(value)),
        ("maxContains", >= 2019) => new MaxContainsKeyword(Count(value)),
        ("enum", _) => new EnumKeyword(value!.AsArray().DistinctBy(item => CanonicalJsonWriter.IdentityOf(item, budget))),
        ("type" or "required", _) or ("const", >= 6) =>
            JsonSchema.FromText($"{{\"{name}\":{value?.ToJsonString() ?? "null"}}}").Keywords!.Single(),
        _ => null,
    };

    private JsonSchemaPattern Pattern(string pattern)
    {
        budget.Check();
        return new JsonSchemaPattern(pattern, timeoutMs: 1_000);
    }

    /// <summary>The library compares decimals, but generated schemas often state the range of a double.</summary>
    private static decimal Bound(JsonNode? value) =>
        value!.AsValue().TryGetValue(out decimal exact) ? exact : decimal.CreateSaturating((double)value);

    private static uint Count(JsonNode? value) => uint.CreateSaturating(Bound(value));

    private static string Text(JsonNode? value) => (string)value!;

    private static JsonObject Members(JsonNode? value) => value!.AsObject();
}
