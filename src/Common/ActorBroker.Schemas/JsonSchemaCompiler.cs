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
    /// <summary>A target is compiled once for each dynamic scope in which it is used, which makes dynamic references static.</summary>
    private readonly OrderedDictionary<(JsonNode Target, JsonDynamicScope Scope), string> definitions = [];
    private readonly Dictionary<string, JsonSchema> compiled = [];
    private JsonDynamicScope scope = new([]);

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
            ((var node, scope), var name) = definitions.GetAt(i);
            compiled[name] = Build(node);
        }

        return root.Defs(compiled);
    }

    private JsonSchemaBuilder Reference(JsonNode target)
    {
        var key = (target, documents.Enter(target, scope));
        definitions.TryAdd(key, $"d{definitions.Count}");
        var builder = new JsonSchemaBuilder();
        builder.Add(new ResolvedRefKeyword(() => compiled[definitions[key]]));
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

        var outer = scope;
        scope = documents.Enter(schema, outer);
        var built = BuildKeywords(schema, documents.DraftOf(schema));
        scope = outer;
        return built;
    }

    private JsonSchema BuildKeywords(JsonObject schema, int draft)
    {
        if (draft <= 7 && schema.ContainsKey("$ref"))
        {
            return Start().AllOf(Conjuncts(schema, "$ref", schema["$ref"], draft));
        }

        var patterns = schema["patternProperties"] is { } given
            ? Members(given).ToDictionary(one => Pattern(one.Key), one => Build(one.Value))
            : [];
        var assertions = from member in budget.Each(schema)
                         let assertion = JsonValueAssertions.For(schema, member.Key, member.Value, draft, budget)
                         where assertion is not null
                         select (member.Key, assertion);
        var builder = Start([.. assertions], [.. patterns.Keys]);
        if (patterns.Count > 0)
        {
            builder.Add(new PatternPropertiesKeyword(patterns.ToDictionary(static one => one.Key.Regex, static one => one.Value)));
        }

        var conjuncts = new List<JsonSchema>();
        foreach (var (name, value) in schema)
        {
            conjuncts.AddRange(Conjuncts(schema, name, value, draft));
            if ((Applicator(schema, name, value, draft) ?? Assertion(name, value, draft)) is { } keyword)
            {
                builder.Add(keyword);
            }
        }

        return conjuncts.Count == 0 ? builder : builder.AllOf(conjuncts);
    }

    private static JsonSchemaBuilder Start((string, JsonAssertion)[]? assertions = null, JsonSchemaPattern[]? namePatterns = null)
    {
        var builder = new JsonSchemaBuilder();
        builder.Add(new BudgetKeyword(assertions ?? [], namePatterns ?? []));
        return builder;
    }

    private JsonSchema[] Branches(JsonNode? list) => [.. list!.AsArray().Select(Build)];

    private JsonSchema[] Conjuncts(JsonObject schema, string name, JsonNode? value, int draft) => (name, draft) switch
    {
        ("allOf", _) => Branches(value),
        ("$ref", _) => [Reference(documents.Resolve(schema, Text(value)))],
        ("$recursiveRef", 2019) or ("$dynamicRef", 2020) => [Reference(documents.ResolveDynamic(schema, Text(value), scope))],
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

    private static IJsonSchemaKeyword? Assertion(string name, JsonNode? value, int draft) => (name, draft) switch
    {
        ("minItems", _) => new MinItemsKeyword(Count(value)),
        ("maxItems", _) => new MaxItemsKeyword(Count(value)),
        ("minProperties", _) => new MinPropertiesKeyword(Count(value)),
        ("maxProperties", _) => new MaxPropertiesKeyword(Count(value)),
        ("minContains", >= 2019) => new MinContainsKeyword(Count(value)),
        ("maxContains", >= 2019) => new MaxContainsKeyword(Count(value)),
        ("required", _) => new RequiredKeyword(value!.AsArray().Select(Text).Distinct()),
        _ => null,
    };

    private JsonSchemaPattern Pattern(string pattern)
    {
        budget.Check();
        return new JsonSchemaPattern(pattern, JsonSchemaPattern.ValidationTimeoutMs);
    }

    private static uint Count(JsonNode? value) => JsonValueAssertions.Count(value);

    private static string Text(JsonNode? value) => (string)value!;

    private static JsonObject Members(JsonNode? value) => value!.AsObject();
}
