using System.Text;
using System.Text.Json;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>Gives JSON lines and indents. Texts and numbers stay letter for letter as they were written.</summary>
internal static class JsonText
{
    private static readonly JsonReaderOptions Options = new() { CommentHandling = JsonCommentHandling.Disallow };

    /// <param name="text">The first bytes of a value.</param>
    /// <param name="isWhole">Whether the value ends with them. Otherwise what cannot be read to its end follows as it is.</param>
    /// <param name="cut">Whether something is missing in the result.</param>
    /// <returns>Null when this is no JSON.</returns>
    public static string? TryIndent(ReadOnlySpan<byte> text, bool isWhole, out bool cut)
    {
        var reader = new Utf8JsonReader(text, isWhole, new JsonReaderState(Options));
        var output = new StringBuilder(text.Length + (text.Length / 2));
        cut = !isWhole;
        try
        {
            var previous = JsonTokenType.None;
            while (reader.Read())
            {
                Separate(output, previous, reader.TokenType, reader.CurrentDepth);
                previous = reader.TokenType;
                Append(output, ref reader);
                if (output.Length > ValueText.MaxBytes)
                {
                    cut = true;
                    return output.ToString(0, ValueText.MaxBytes);
                }
            }
        }
        catch (JsonException)
        {
            return null;
        }

        return isWhole ? output.ToString() : output.Append(Encoding.UTF8.GetString(text[(int)reader.BytesConsumed..])).ToString();
    }

    private static void Separate(StringBuilder output, JsonTokenType previous, JsonTokenType next, int depth)
    {
        var begins = previous is JsonTokenType.StartObject or JsonTokenType.StartArray;
        var ends = next is JsonTokenType.EndObject or JsonTokenType.EndArray;
        if (previous is JsonTokenType.None or JsonTokenType.PropertyName || (begins && ends))
        {
            return;
        }

        output.Append(begins || ends ? "\n" : ",\n").Append(' ', depth * 2);
    }

    private static void Append(StringBuilder output, ref Utf8JsonReader reader)
    {
        var text = Encoding.UTF8.GetString(reader.ValueSpan);
        switch (reader.TokenType)
        {
            case JsonTokenType.PropertyName:
                output.Append('"').Append(text).Append("\": ");
                break;
            case JsonTokenType.String:
                output.Append('"').Append(text).Append('"');
                break;
            default:
                output.Append(text);
                break;
        }
    }
}
