using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Formats;

/// <summary>Validates and transforms UTF-8 JSON without building a document.</summary>
internal static class JsonBytes
{
    private static readonly SearchValues<byte> Whitespace = SearchValues.Create(" \t\r\n"u8);

    /// <summary>Returns a text body as valid UTF-8 without a byte order mark. Windows PowerShell writes files as UTF-16.</summary>
    public static Memory<byte> Normalize(Memory<byte> body)
    {
        body = body.Span switch
        {
            [0xEF, 0xBB, 0xBF, ..] => body[3..],
            [0xFF, 0xFE, ..] => Encoding.UTF8.GetBytes(Encoding.Unicode.GetString(body.Span[2..])),
            [0xFE, 0xFF, ..] => Encoding.UTF8.GetBytes(Encoding.BigEndianUnicode.GetString(body.Span[2..])),
            _ => body,
        };
        return Utf8.IsValid(body.Span) ? body : throw RestErrors.Create(400, "The body is not valid UTF-8. Save it as UTF-8.");
    }

    /// <summary>Creates a reader that leaves the depth check to <see cref="CheckDepth"/>, whose error names the setting.</summary>
    public static Utf8JsonReader CreateReader(ReadOnlySpan<byte> json) => new(json, new JsonReaderOptions { MaxDepth = int.MaxValue });

    public static void CheckDepth(ref Utf8JsonReader reader, int maxDepth)
    {
        if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray && reader.CurrentDepth >= maxDepth)
        {
            throw RestErrors.Create(413, $"The JSON is nested more than {maxDepth} levels deep (http.max-json-depth).");
        }
    }

    /// <exception cref="JsonException">The bytes are not exactly one JSON value.</exception>
    public static void Validate(ReadOnlySpan<byte> json, int maxDepth)
    {
        var reader = CreateReader(json);
        while (reader.Read())
        {
            CheckDepth(ref reader, maxDepth);
        }
    }

    /// <summary>Returns the text of a JSON string.</summary>
    public static string ReadString(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        try
        {
            return reader.Read() && reader.TokenType == JsonTokenType.String
                ? reader.GetString()!
                : throw new FormatException("must be a string in this format");
        }
        catch (InvalidOperationException error)
        {
            throw new FormatException("is not valid Unicode", error);
        }
    }

    /// <summary>Removes the whitespace between the tokens of valid JSON in place, and returns the new length.</summary>
    public static int Compact(Span<byte> json)
    {
        if (json[0] == '"' || !json.ContainsAny(Whitespace))
        {
            return json.Length;
        }

        var length = 0;
        for (var at = 0; at < json.Length; at++)
        {
            if (json[at] == '"')
            {
                var start = at++;
                while (json[at += json[at..].IndexOfAny((byte)'"', (byte)'\\')] == '\\')
                {
                    at += 2;
                }

                json[start..(at + 1)].CopyTo(json[length..]);
                length += at + 1 - start;
            }
            else if (json[at] > ' ')
            {
                json[length++] = json[at];
            }
        }

        return length;
    }
}
