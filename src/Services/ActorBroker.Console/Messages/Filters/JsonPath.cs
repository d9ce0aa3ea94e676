using System.Buffers;
using System.Text;
using System.Text.Json;

namespace ActorBroker.WebConsole.Messages.Filters;

/// <summary>One step into JSON: a property, or an element of an array.</summary>
internal readonly record struct JsonStep(byte[]? Name, int Index)
{
    public static JsonStep Property(string name) => new(Encoding.UTF8.GetBytes(name), -1);

    public static JsonStep Element(int index) => new(null, index);
}

/// <summary>Finds one value in JSON text without building a document.</summary>
internal static class JsonPath
{
    /// <summary>The bytes before the JSON of registered schemas: a zero and four bytes of the schema's id.</summary>
    public const int SchemaPrefixBytes = 5;

    /// <returns>Absent where the text is no JSON, is damaged before the place, or has nothing there.</returns>
    public static FilterValue Find(ReadOnlySpan<byte> text, JsonStep[] path)
    {
        text = WithoutPrefix(text);
        if (!MayBeStructure(text))
        {
            return default;
        }

        var reader = new Utf8JsonReader(text);
        try
        {
            return reader.Read() && TryGo(ref reader, path) ? Value(ref reader, text) : default;
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException)
        {
            return default;
        }
    }

    /// <summary>Whether an object or an array begins here: most values that are no JSON are known without trying.</summary>
    public static bool MayBeStructure(ReadOnlySpan<byte> text)
    {
        var begin = text.IndexOfAnyExcept(" \t\r\n"u8);
        return begin >= 0 && text[begin] is (byte)'{' or (byte)'[';
    }

    public static ReadOnlySpan<byte> WithoutPrefix(ReadOnlySpan<byte> text) =>
        text.Length > SchemaPrefixBytes && text[0] == 0 && MayBeStructure(text[SchemaPrefixBytes..]) ? text[SchemaPrefixBytes..] : text;

    private static bool TryGo(ref Utf8JsonReader reader, JsonStep[] path)
    {
        foreach (var step in path)
        {
            if (!(step.Name is { } name ? TryProperty(ref reader, name) : TryElement(ref reader, step.Index)))
            {
                return false;
            }
        }

        return true;
    }

    private static bool TryProperty(ref Utf8JsonReader reader, byte[] name)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            return false;
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var found = reader.ValueTextEquals(name);
            reader.Read();
            if (found)
            {
                return true;
            }

            reader.Skip();
        }

        return false;
    }

    private static bool TryElement(ref Utf8JsonReader reader, int index)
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

    private static FilterValue Value(scoped ref Utf8JsonReader reader, ReadOnlySpan<byte> text)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.String when reader.ValueIsEscaped:
                var unescaped = new byte[reader.ValueSpan.Length];
                return FilterValue.Of(unescaped.AsSpan(0, reader.CopyString(unescaped)));
            case JsonTokenType.String:
                return FilterValue.Of(reader.ValueSpan);
            case JsonTokenType.Number:
                // What does not fit a decimal is compared as text.
                return reader.TryGetDecimal(out var number) ? FilterValue.Of(number, reader.ValueSpan) : FilterValue.Of(reader.ValueSpan);
            case JsonTokenType.True or JsonTokenType.False:
                return FilterValue.Of(reader.TokenType == JsonTokenType.True);
            case JsonTokenType.StartObject or JsonTokenType.StartArray:
                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                return FilterValue.Of(text[start..(int)reader.BytesConsumed]);
            default:
                return default;
        }
    }
}
