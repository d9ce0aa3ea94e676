using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Data;
using Json.Path;

namespace ActorBroker.Connect.Serdes.Filtering;

/// <summary>A path that ends with a filter, in the JSONPath dialect of Java's Jayway library.</summary>
/// <remarks>
/// That dialect tests an object itself, where RFC 9535 tests its members, and has Java's regular expressions. Each candidate is
/// therefore wrapped as <c>{"item": candidate, "matches": [results of the regular expressions]}</c>.
/// </remarks>
internal sealed partial class FilterCondition
{
    // The library's parser is recursive.
    private const int MaxLength = 2000;
    private const int MaxNesting = 50;
    private const string Setting = "filter.condition";

    private readonly JsonPath start;
    private readonly JsonPath filter;
    private readonly List<JsonPath> comparedFields = [];
    private readonly List<(JsonPath Field, JavaRegex Pattern)> patterns = [];

    public FilterCondition(string text)
    {
        var parts = text.Length <= MaxLength && text.Count(static c => c is '(' or '[' or '!') <= MaxNesting
            ? Shape().Match(text.Trim())
            : throw new PluginSettingsException(Setting, "The condition is too long. Split it into several transforms.");
        start = parts.Success
            ? Parse(parts.Groups["start"].Value)
            : throw new PluginSettingsException(Setting, "Expected a path that ends with a filter, such as $.order[?(@.total > 100)].");
        filter = Parse($"$[?({Token().Replace(parts.Groups["filter"].Value, Translate)})]");
    }

    /// <summary>Returns null if the data lacks a field that the condition compares.</summary>
    public bool? Test(JsonNode? data)
    {
        var found = start.Evaluate(data).Matches.Select(static match => match.Value).OfType<JsonNode>().ToList();
        var items = found.SelectMany(static node => node is JsonArray array ? array : (IEnumerable<JsonNode?>)[node]).ToList();
        var isComplete = found.Count > 0 && items.TrueForAll(item => comparedFields.TrueForAll(field => Find(field, item) is not null));
        return !isComplete ? null : filter.Evaluate(new JsonArray([.. items.Select(Wrap)])).Matches.Count > 0;
    }

    private static JsonNode? Find(JsonPath field, JsonNode? item) => field.Evaluate(item).Matches is [var match] ? match.Value : null;

    private static JsonPath Parse(string path) =>
        JsonPath.TryParse(path, out var parsed, new() { AllowJsonConstructs = true, AllowInOperator = true })
            ? parsed
            : throw new PluginSettingsException(Setting, "The condition is invalid. It can use ==, !=, <, <=, >, >=, =~, in, !, && and ||.");

    [GeneratedRegex(@"^(?<start>\$[^?]*?)\.?\[\s*\?\s*\((?<filter>.*)\)\s*\]\z", RegexOptions.Singleline)]
    private static partial Regex Shape();

    [GeneratedRegex("""
        "(\\.|[^"\\])*" | '(?<quoted>(\\.|[^'\\])*)' | (?<root>\$)
        | @(?<field>(\.\w+|\['[^']*'\]|\[\d+\])*)
          (\s*=~\s*/(?<pattern>(\\.|[^/\\])*)/(?<flags>[a-z]*) | (?<compared>(?=\s*([<>]|[=!]=(?!\s*null)|in\b))))?
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Token();

    private string Translate(Match token)
    {
        if (token.Groups["root"].Success)
        {
            throw new PluginSettingsException(Setting, "Within the filter, start each path with @.");
        }

        if (token.Groups["field"] is not { Success: true, Value: var field })
        {
            // A list after "in" is parsed as JSON, which has no single quotes.
            return token.Groups["quoted"] is { Success: true } quoted
                ? $"\"{quoted.Value.Replace("\\'", "'").Replace("\\\"", "\"").Replace("\"", "\\\"")}\""
                : token.Value;
        }

        if (token.Groups["compared"].Success || token.Groups["pattern"].Success)
        {
            comparedFields.Add(Parse("$" + field));
        }

        if (token.Groups["pattern"] is not { Success: true, Value: var pattern })
        {
            return "@.item" + field;
        }

        var flags = token.Groups["flags"].Value;
        patterns.Add((comparedFields[^1], JavaRegex.FromSetting(Setting, flags is "" ? pattern : $"(?{flags}){pattern}")));
        return $"@.matches[{patterns.Count - 1}] == true";
    }

    private JsonObject Wrap(JsonNode? item) => new()
    {
        ["item"] = item?.DeepClone(),
        ["matches"] = new JsonArray([.. patterns.Select(test => (JsonNode)test.Pattern.IsMatch($"{Find(test.Field, item)}"))]),
    };
}
