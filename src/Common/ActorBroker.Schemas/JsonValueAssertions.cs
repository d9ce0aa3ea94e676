using System.Text.Json;
using System.Text.Json.Nodes;
using static ActorBroker.Schemas.SchemaJson;

namespace ActorBroker.Schemas;

/// <summary>Returns why a value violates a keyword, or null if it does not.</summary>
internal delegate string? JsonAssertion(JsonNode? value, WorkBudget budget);

/// <summary>
/// The keywords that inspect numbers and strings. JsonSchema.Net rounds numbers to decimals, counts grapheme clusters
/// instead of code points, and compares every pair of items for <c>uniqueItems</c>.
/// </summary>
internal static class JsonValueAssertions
{
    /// <summary>Returns null for a keyword that asserts nothing here. The keyword's value must be valid.</summary>
    public static JsonAssertion? For(JsonObject schema, string name, JsonNode? value, int draft, WorkBudget budget) => (name, draft) switch
    {
        ("type", _) => OfType(value is JsonArray ? Strings(schema, name) : [TextOf(value)!]),
        ("enum", _) => OneOf(value!.AsArray(), "Value should match one of the values specified by the enum", budget),
        ("const", >= 6) => OneOf([value], $"Expected {Excerpt(value?.ToJsonString() ?? "null")}", budget),
        ("minimum", 4) when (bool?)schema["exclusiveMinimum"] == true => For(schema, "exclusiveMinimum", value, 6, budget),
        ("maximum", 4) when (bool?)schema["exclusiveMaximum"] == true => For(schema, "exclusiveMaximum", value, 6, budget),
        ("minimum", _) => Number(value, "at least", static (number, bound) => number.CompareTo(bound) >= 0),
        ("maximum", _) => Number(value, "at most", static (number, bound) => number.CompareTo(bound) <= 0),
        ("exclusiveMinimum", >= 6) => Number(value, "greater than", static (number, bound) => number.CompareTo(bound) > 0),
        ("exclusiveMaximum", >= 6) => Number(value, "less than", static (number, bound) => number.CompareTo(bound) < 0),
        ("multipleOf", _) => Number(value, "a multiple of", static (number, factor) => number.IsMultipleOf(factor)),
        ("minLength", _) => Length(Count(value), "at least", static (length, bound) => length >= bound),
        ("maxLength", _) => Length(Count(value), "at most", static (length, bound) => length <= bound),
        ("pattern", _) => Matching(new JsonSchemaPattern(TextOf(value)!, JsonSchemaPattern.ValidationTimeoutMs)),
        ("uniqueItems", _) when (bool)value! => Unique,
        _ => null,
    };

    /// <summary>Reads a keyword such as <c>maxItems</c>, which may exceed any real count.</summary>
    public static uint Count(JsonNode? value) => uint.CreateSaturating((double)value!);

    private static JsonAssertion OfType(string[] names) => (value, _) =>
    {
        var type = value?.GetValueKind() switch
        {
            null or JsonValueKind.Null => "null",
            JsonValueKind.Object => "object",
            JsonValueKind.Array => "array",
            JsonValueKind.String => "string",
            JsonValueKind.Number => "number",
            _ => "boolean",
        };
        return names.Contains(type) || (type == "number" && names.Contains("integer") && IsInteger(NumberOf(value)!))
            ? null
            : $"Value is \"{type}\" but should be \"{string.Join("\" or \"", names.Distinct())}\"";
    };

    private static bool IsInteger(string number) =>
        !number.AsSpan().ContainsAny(".eE") || ExactNumber.Parse(number).IsMultipleOf(ExactNumber.One);

    private static JsonAssertion OneOf(IEnumerable<JsonNode?> values, string violation, WorkBudget compiling)
    {
        var allowed = values.Select(value => CanonicalJsonWriter.IdentityOf(value, compiling)).ToHashSet();
        var hasContainers = values.Any(static value => value is JsonObject or JsonArray);
        return (value, budget) =>
            (hasContainers || value is not (JsonObject or JsonArray)) && allowed.Contains(CanonicalJsonWriter.IdentityOf(value, budget))
                ? null
                : violation;
    }

    private static JsonAssertion Number(JsonNode? operand, string relation, Func<ExactNumber, ExactNumber, bool> holds)
    {
        var exact = ExactNumber.Parse(NumberOf(operand)!);
        return (value, _) => NumberOf(value) is not { } number || holds(ExactNumber.Parse(number), exact)
            ? null
            : $"{Excerpt(number)} should be {relation} {exact}";
    }

    private static JsonAssertion Length(uint bound, string relation, Func<int, uint, bool> holds) => (value, _) =>
        TextOf(value) is not { } text || holds(text.Length - text.Count(char.IsLowSurrogate), bound)
            ? null
            : $"Value should be {relation} {bound} characters";

    private static JsonAssertion Matching(JsonSchemaPattern pattern) => (value, _) =>
        TextOf(value) is not { } text || pattern.IsMatch(text) ? null : $"Value should match the pattern {pattern}";

    private static string? Unique(JsonNode? value, WorkBudget budget) =>
        value is JsonArray items && items.DistinctBy(item => CanonicalJsonWriter.IdentityOf(item, budget)).Count() < items.Count
            ? "Items should be unique"
            : null;
}
