using System.Buffers;
using System.Text.Json;

namespace ActorBroker.Schemas;

/// <summary>Removes the white space from JSON. Unlike the framework's writer, it never adds an escape, such as for an emoji.</summary>
internal static class CompactJson
{
    private static readonly SearchValues<byte> MustEscape =
        SearchValues.Create([.. Enumerable.Range(0, 32).Select(static control => (byte)control), (byte)'"', (byte)'\\']);

    /// <param name="keepsEscapes">Whether strings stay as they are written. Otherwise they get only the escapes that JSON requires.</param>
    /// <exception cref="JsonException">The text is not valid JSON.</exception>
    /// <exception cref="InvalidOperationException">An escape that is not kept is half of a surrogate pair.</exception>
    public static ReadOnlyMemory<byte> Rewrite(ReadOnlySpan<byte> json, bool keepsEscapes)
    {
        var output = new ArrayBufferWriter<byte>(json.Length + 1);
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        for (var previous = JsonTokenType.None; reader.Read(); previous = reader.TokenType)
        {
            output.Write((previous, reader.TokenType) switch
            {
                (JsonTokenType.PropertyName, _) => ":"u8,
                (JsonTokenType.None or JsonTokenType.StartObject or JsonTokenType.StartArray, _) => [],
                (_, JsonTokenType.EndObject or JsonTokenType.EndArray) => [],
                _ => ","u8,
            });
            var quote = reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName ? "\""u8 : [];
            output.Write(quote);
            if (reader.ValueIsEscaped && !keepsEscapes)
            {
                var text = new byte[reader.ValueSpan.Length];
                WriteEscaped(output, text.AsSpan(0, reader.CopyString(text)));
            }
            else
            {
                output.Write(reader.ValueSpan);
            }

            output.Write(quote);
        }

        return output.WrittenMemory;
    }

    private static void WriteEscaped(ArrayBufferWriter<byte> output, ReadOnlySpan<byte> text)
    {
        for (int at; (at = text.IndexOfAny(MustEscape)) >= 0; text = text[(at + 1)..])
        {
            output.Write(text[..at]);
            output.Write(@"\"u8);
            if ("\"\\\b\f\n\r\t"u8.IndexOf(text[at]) is >= 0 and var index)
            {
                output.Write("\"\\bfnrt"u8.Slice(index, 1));
            }
            else
            {
                output.Write(text[at] < 16 ? "u000"u8 : "u001"u8);
                output.Write("0123456789ABCDEF"u8.Slice(text[at] % 16, 1));
            }
        }

        output.Write(text);
    }
}
