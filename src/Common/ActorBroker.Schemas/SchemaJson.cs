using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Schemas;

/// <summary>Reads the JSON of a schema. Unlike the framework's parsers, it can stop at any token when the budget runs out.</summary>
internal static class SchemaJson
{
    public const int MaxDepth = 256;

    private const int MaxValues = 200_000;
    private const int MaxNumberLength = 1_000;
    private const int MaxExcerptLength = 200;

    /// <summary>As in Java, a repeated key keeps its first position and its last value.</summary>
    public static JsonNode? Parse(string text, JsonCommentHandling comments, WorkBudget budget)
    {
        var options = new JsonReaderOptions { MaxDepth = MaxDepth, CommentHandling = comments };
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text.TrimStart('\ufeff')), options);
        var count = 0;
        try
        {
            reader.Read();
            var root = ReadValue(ref reader, ref count, budget);

            // Throws if anything follows the value.
            reader.Read();
            return root;
        }
        catch (JsonException error)
        {
            // The first sentence names the mistake. The rest is advice about the reader's options.
            var reason = error.Message.Split(". ")[0];
            throw new FormatException($"JSON error at line {error.LineNumber + 1}, column {error.BytePositionInLine + 1}: {reason}", error);
        }
    }

    public static string? TextOf(JsonNode? node) => node?.GetValueKind() == JsonValueKind.String ? (string?)node : null;

    public static string? NumberOf(JsonNode? node) =>
        node?.GetValueKind() == JsonValueKind.Number ? node.GetValue<JsonElement>().GetRawText() : null;

    public static FormatException Expected(JsonNode parent, string key, string what) =>
        new($"{Excerpt($"{parent.GetPath()}.{key}")}: expected {what}");

    public static string[] Strings(JsonObject parent, string key) => parent[key] is JsonArray items
        ? [.. items.Select(item => TextOf(item) ?? throw Expected(parent, key, "an array of strings"))]
        : throw Expected(parent, key, "an array of strings");

    /// <summary>Shortens a part of a schema for use in a message, without splitting a surrogate pair.</summary>
    public static string Excerpt(string text, int maxLength = MaxExcerptLength) =>
        text.Length <= maxLength ? text : text[..(char.IsLowSurrogate(text[maxLength]) ? maxLength - 1 : maxLength)] + "...";

    public static string Excerpt(IEnumerable<string> items) =>
        Excerpt(string.Join(", ", items.Take(MaxExcerptLength).Select(static item => Excerpt(item))));

    private static JsonNode? ReadValue(ref Utf8JsonReader reader, ref int count, WorkBudget budget)
    {
        budget.Check();
        if (++count > MaxValues)
        {
            throw new FormatException($"it has more than {MaxValues} JSON values; simplify or split it");
        }

        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                var members = new JsonObject(new JsonNodeOptions());
                while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
                {
                    var name = reader.GetString()!;
                    reader.Read();
                    members[name] = ReadValue(ref reader, ref count, budget);
                }

                return members;
            case JsonTokenType.StartArray:
                var items = new JsonArray(new JsonNodeOptions());
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                {
                    items.Add(ReadValue(ref reader, ref count, budget));
                }

                return items;
            case JsonTokenType.Number:
                return reader.ValueSpan.Length <= MaxNumberLength
                    ? JsonValue.Create(JsonElement.Parse(reader.ValueSpan))
                    : throw new FormatException($"the number at byte {reader.TokenStartIndex} exceeds {MaxNumberLength} characters");
            case JsonTokenType.True or JsonTokenType.False:
                return reader.GetBoolean();
            default:
                return reader.GetString();
        }
    }
}
