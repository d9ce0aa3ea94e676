using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Json.Path;

namespace ActorBroker.Schemas;

/// <summary>A property name in UTF-8, or an array index. A negative index counts from the end.</summary>
internal readonly record struct JsonStep(byte[]? Name, int Index)
{
    public static JsonStep Property(string name) => new(Encoding.UTF8.GetBytes(name), 0);

    public static JsonStep Element(int index) => new(null, index);
}

/// <summary>A singular JSONPath query (RFC 9535): a sequence of names and indexes that selects at most one value.</summary>
/// <remarks>
/// JsonPath.Net evaluates a parsed document. Filters scan whole topics and must not allocate per record, so names and
/// non-negative indexes are followed in the text instead.
/// </remarks>
internal sealed class JsonQuery(JsonStep[] steps)
{
    /// <summary>A parsed document takes many times the memory of its text.</summary>
    private const int MaxParsedBytes = 1024 * 1024;

    private static readonly JsonSerializerOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly JsonPath?[] fromEnd = [.. steps.Select(static step => step.Index < 0 ? JsonPath.Parse($"$[{step.Index}]") : null)];

    /// <exception cref="FormatException">The text is not a singular query.</exception>
    public static JsonQuery Parse(string text) => WorkBudget.Run("JSONPath", _ => text.Contains('?')
        // The library parses filter selectors with unbounded recursion.
        ? throw new FormatException(@"filter selectors are not supported; write '?' in a name as \u003f")
        : new JsonQuery([.. JsonPath.Parse(text).Segments.Select(ToStep)]));

    /// <returns>The value's JSON text; empty if it is absent, or if the text is invalid up to that point.</returns>
    public ReadOnlySpan<byte> Find(ReadOnlySpan<byte> json)
    {
        try
        {
            return Scan(json);
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException or ArgumentException)
        {
            return default;
        }
    }

    private static JsonStep ToStep(PathSegment segment) => segment switch
    {
        { IsRecursive: false, Selectors: [NameSelector name] } => JsonStep.Property(name.Name),
        { IsRecursive: false, Selectors: [IndexSelector index] } => JsonStep.Element(index.Index),
        _ => throw new FormatException("only names and indexes are supported"),
    };

    private ReadOnlySpan<byte> Scan(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        reader.Read();
        for (var i = 0; i < steps.Length; i++)
        {
            if (fromEnd[i] is { } path)
            {
                var array = json[SkipValue(ref reader)];
                if (array.Length > MaxParsedBytes || path.Evaluate(JsonNode.Parse(array)).Matches is not [var match])
                {
                    return default;
                }

                json = Encoding.UTF8.GetBytes(match.Value?.ToJsonString(Unescaped) ?? "null");
                reader = new Utf8JsonReader(json);
                reader.Read();
            }
            else if (!(steps[i].Name is { } name ? TryEnterProperty(ref reader, name) : TryEnterElement(ref reader, steps[i].Index)))
            {
                return default;
            }
        }

        return json[SkipValue(ref reader)];
    }

    private static Range SkipValue(ref Utf8JsonReader reader)
    {
        var start = (int)reader.TokenStartIndex;
        reader.Skip();
        return start..(int)reader.BytesConsumed;
    }

    private static bool TryEnterProperty(ref Utf8JsonReader reader, byte[] name)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            return false;
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals(name))
            {
                return reader.Read();
            }

            reader.Skip();
        }

        return false;
    }

    private static bool TryEnterElement(ref Utf8JsonReader reader, int index)
    {
        if (reader.TokenType != JsonTokenType.StartArray)
        {
            return false;
        }

        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (index-- == 0)
            {
                return true;
            }

            reader.Skip();
        }

        return false;
    }
}
