using System.Text.Json;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Filters;

/// <summary>The JSON in a key, value or header, which may follow a schema id or be in Connect's envelope.</summary>
internal static class RecordJson
{
    /// <returns>Absent where the text is no JSON, is damaged before the place, or has nothing there.</returns>
    public static FilterValue Find(ReadOnlySpan<byte> text, JsonQuery path)
    {
        text = WithoutPrefix(text);
        text = !MayBeStructure(text) ? default
            : path.Find(text) is { IsEmpty: false } found ? found
            : ConnectEnvelope.PayloadOf(text) is var payload && MayBeStructure(payload) ? path.Find(payload)
            : default;
        if (text.IsEmpty)
        {
            return default;
        }

        var reader = new Utf8JsonReader(text);
        try
        {
            return reader.Read() ? Value(ref reader, text) : default;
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

    /// <summary>Returns whether a text looks like JSON with escaped characters.</summary>
    public static bool MayHaveEscapes(ReadOnlySpan<byte> text) =>
        (text is [(byte)'"', ..] || MayBeStructure(WithoutPrefix(text))) && text.Contains((byte)'\\');

    public static ReadOnlySpan<byte> WithoutPrefix(ReadOnlySpan<byte> text) =>
        ConfluentFraming.ReadId(text) is not null && MayBeStructure(text[ConfluentFraming.IdPrefixBytes..])
            ? text[ConfluentFraming.IdPrefixBytes..]
            : text;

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
                return FilterValue.Of(text);
            default:
                return default;
        }
    }
}
