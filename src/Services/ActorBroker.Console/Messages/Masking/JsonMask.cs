using System.Text;
using System.Text.Json;

namespace ActorBroker.WebConsole.Messages.Masking;

/// <summary>Writes JSON again without some of its values.</summary>
internal static class JsonMask
{
    /// <param name="paths">The places whose values become <see cref="RecordMask.Mask"/>, whatever they are; arrays on the way do not count.</param>
    /// <param name="isLoose">Whether to ignore case and underscores in names.</param>
    /// <returns>False when the text is no JSON as a whole: nobody can say then where the places are.</returns>
    public static bool TryApply(ReadOnlyMemory<byte> text, IReadOnlyList<IReadOnlyList<byte[]>> paths, bool isLoose, out byte[] masked)
    {
        using var output = new MemoryStream(text.Length);
        using (var writer = new Utf8JsonWriter(output, new JsonWriterOptions { SkipValidation = true, Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            var reader = new Utf8JsonReader(text.Span);
            try
            {
                reader.Read();
                Copy(ref reader, writer, [.. paths.Select(path => new Place(path, 0, isLoose))]);
                if (reader.Read())
                {
                    masked = [];
                    return false;
                }
            }
            catch (Exception problem) when (problem is JsonException or InvalidOperationException)
            {
                masked = [];
                return false;
            }
        }

        masked = output.ToArray();
        return true;
    }

    /// <param name="places">Those that may lie in the value that the reader is at.</param>
    private static void Copy(ref Utf8JsonReader reader, Utf8JsonWriter writer, Place[] places)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                writer.WriteStartObject();
                while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
                {
                    CopyProperty(ref reader, writer, places);
                }

                writer.WriteEndObject();
                break;
            case JsonTokenType.StartArray:
                writer.WriteStartArray();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                {
                    Copy(ref reader, writer, places);
                }

                writer.WriteEndArray();
                break;
            case JsonTokenType.String:
                writer.WriteStringValue(reader.GetString());
                break;
            default:
                writer.WriteRawValue(reader.ValueSpan, skipInputValidation: true);
                break;
        }
    }

    private static void CopyProperty(ref Utf8JsonReader reader, Utf8JsonWriter writer, Place[] places)
    {
        Place[] inside = [];
        var hidden = false;
        foreach (var place in places)
        {
            if (reader.ValueTextEquals(place.Path[place.Depth]) || (place.IsLoose && place.Resembles(reader.GetString()!)))
            {
                var next = place with { Depth = place.Depth + 1 };
                hidden |= next.Depth == next.Path.Count;
                inside = [.. inside, next];
            }
        }

        writer.WritePropertyName(reader.GetString()!);
        reader.Read();
        if (hidden)
        {
            reader.Skip();
            writer.WriteStringValue(RecordMask.Mask);
        }
        else
        {
            Copy(ref reader, writer, inside);
        }
    }

    private readonly record struct Place(IReadOnlyList<byte[]> Path, int Depth, bool IsLoose)
    {
        public bool Resembles(string name) =>
            name.Replace("_", "").Equals(Encoding.UTF8.GetString(Path[Depth]).Replace("_", ""), StringComparison.OrdinalIgnoreCase);
    }
}
