using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The functions on strings that contain JSON.</summary>
internal static partial class SqlJsonFunctions
{
    private const string Category = "JSON";
    private const int MaxDepth = 256;

    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Scalar("EXTRACTJSONFIELD", Category, "Returns the value at a path such as `$.a[0][\"b.c\"]` as text, or NULL.")
            .Bind("STRING json, STRING path", "STRING", call =>
            {
                var path = new SqlPreparedArgument<string[]>(call, 1, ParsePath);
                return Reading(null, (root, a) => Extract(root, path.From(a)));
            });
        registry.Scalar("IS_JSON_STRING", Category, "Returns whether the text is valid JSON.").Add("STRING? text", "BOOLEAN", a =>
        {
            using var document = TryParse(a[0]);
            return document is not null;
        });
        registry.Scalar("JSON_ARRAY_CONTAINS", Category, "Returns whether the text is a JSON array that contains a primitive value.")
            .Add("STRING? json, ANY? value", "BOOLEAN", a => Contains(a[0], a[1]));
        registry.Scalar("JSON_ARRAY_LENGTH", Category, "Returns the length of a JSON array, or NULL for other JSON.")
            .Add("STRING json", "INT", Reading(JsonValueKind.Array, (root, _) => root.GetArrayLength()));
        registry.Scalar("JSON_ITEMS", Category, "Returns each item of a JSON array as JSON, or NULL for other JSON.")
            .Bind("STRING json", "ARRAY<STRING>", call => Reading(
                JsonValueKind.Array, (root, _) => SqlRegexFunctions.Collect(call, root.EnumerateArray().Select(e => SqlJsonText.Of(e)))));
        registry.Scalar("JSON_KEYS", Category, "Returns the keys of a JSON object, or NULL for other JSON.")
            .Add("STRING json", "ARRAY<STRING>", Reading(JsonValueKind.Object, (root, _) => Merge([root], _ => null).Keys.ToArray()));
        registry.Scalar("JSON_RECORDS", Category, "Returns each key of a JSON object with its text or JSON, or NULL for other JSON.")
            .Bind("STRING json", "MAP<STRING, STRING>", call => Reading(JsonValueKind.Object, (root, _) =>
                Merge([root], e => e.ValueKind == JsonValueKind.String && !call.IsLegacy ? e.GetString() : SqlJsonText.Of(e))));
        registry.Scalar("JSON_CONCAT", Category, "Merges JSON objects; the last value wins. Any other JSON is joined into one array.")
            .Bind("STRING first, STRING... others", "STRING", call => a => Concat(call.Bounded(a.ToArray())));
        registry.Scalar("TO_JSON_STRING", Category, "Returns a value as JSON. NULL becomes the text null.")
            .Add("ANY? value", "STRING", a => SqlJsonText.Of(a[0]));
    }

    /// <summary>Creates a body that parses its first argument, and returns NULL if the JSON is of another kind.</summary>
    private static SqlFunctionBody Reading(JsonValueKind? kind, Func<JsonElement, ReadOnlySpan<object?>, object?> read) => a =>
    {
        using var document = Parse(a[0]);
        return kind is null || document.RootElement.ValueKind == kind ? read(document.RootElement, a) : null;
    };

    private static JsonDocument Parse(object? text) =>
        TryParse(text) ?? throw new SqlValueException($"The text is not valid JSON, or is more than {MaxDepth} levels deep.");

    private static JsonDocument? TryParse(object? text)
    {
        try
        {
            return text is string json
                ? JsonDocument.Parse(SqlSurrogates.RepairJson(Encoding.UTF8.GetBytes(json)).ToArray(), new() { MaxDepth = MaxDepth })
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string[] ParsePath(string path) => JsonPath().Match(path) is { Success: true } match
        ? [.. match.Groups["step"].Captures.Select(step => step.Value)]
        : throw new SqlValueException("The JSON path is invalid. Start with $, followed by .name, [index] or [\"name\"].");

    private static string? Extract(JsonElement element, string[] path)
    {
        foreach (var step in path)
        {
            element = element.ValueKind switch
            {
                JsonValueKind.Object when element.TryGetProperty(step, out var child) => child,
                JsonValueKind.Array when uint.TryParse(step, CultureInfo.InvariantCulture, out var i) && i < element.GetArrayLength() =>
                    element[(int)i],
                _ => default,
            };
        }

        return element.ValueKind switch
        {
            JsonValueKind.Undefined or JsonValueKind.Null => null,
            JsonValueKind.String => element.GetString(),
            _ => SqlJsonText.Of(element),
        };
    }

    private static bool Contains(object? json, object? value)
    {
        using var document = TryParse(json);
        if (document?.RootElement is not { ValueKind: JsonValueKind.Array } array || value is object?[] or SqlMap or SqlStruct)
        {
            return false;
        }

        using var wanted = Parse(SqlJsonText.Of(value));
        return array.EnumerateArray().Any(item => JsonElement.DeepEquals(item, wanted.RootElement));
    }

    private static string Concat(object?[] texts)
    {
        var roots = Array.ConvertAll(texts, text =>
        {
            using var document = Parse(text);
            return document.RootElement.Clone();
        });
        if (roots.All(root => root.ValueKind == JsonValueKind.Object))
        {
            return SqlJsonText.Of(Merge(roots, value => value));
        }

        var items = roots.Select(root => root.ValueKind == JsonValueKind.Array ? SqlJsonText.Of(root)[1..^1] : SqlJsonText.Of(root));
        return $"[{string.Join(',', items.Where(text => text.Length > 0))}]";
    }

    private static SqlMap Merge(JsonElement[] objects, Func<JsonElement, object?> convert)
    {
        SqlMap map = [];
        foreach (var property in objects.SelectMany(element => element.EnumerateObject()))
        {
            map[property.Name] = convert(property.Value);
        }

        return map;
    }

    [GeneratedRegex("""\A\$(?>\.(?<step>[^.\[]+)|\.?\[(?:"(?<step>[^"]*)"|'(?<step>[^']*)'|(?<step>\w+))\])*\z""")]
    private static partial Regex JsonPath();
}
