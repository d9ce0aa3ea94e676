using System.Text;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.State;

/// <summary>Hashes the names that a schema declares, regardless of their order and of formatting, without parsing the schema.</summary>
/// <remarks>Other registries store other spellings. The sketch selects the few stored schemas that are worth parsing.</remarks>
internal static class SchemaSketch
{
    public static int Of(SchemaFormat format, ReadOnlySpan<char> text)
    {
        if (format == SchemaFormat.Avro)
        {
            return OfAvro(text);
        }

        var sum = (int)format;
        var isInOptions = false;
        ReadOnlySpan<char> previous = [], beforePrevious = [];
        while (NextToken(ref text) is { IsEmpty: false } token)
        {
            // Protobuf options and map entries have several spellings.
            isInOptions = token is "option" or "[" || (isInOptions && token is not ";");
            sum += Hash(format switch
            {
                SchemaFormat.Json when token is ":" && !previous.Contains('\\') && Ascii.IsValid(previous) => previous,
                SchemaFormat.Protobuf when token is "{" && beforePrevious is "message" && !previous.EndsWith("Entry") => previous,
                SchemaFormat.Protobuf when previous is "=" && char.IsAsciiDigit(token[0]) && !isInOptions
                    && beforePrevious is not ("key" or "value") => beforePrevious,
                _ => [],
            });
            beforePrevious = previous;
            previous = token;
        }

        return sum;
    }

    /// <summary>Returns the next word, quoted string or symbol of JSON or Protobuf text, skipping comments; empty at the end.</summary>
    public static ReadOnlySpan<char> NextToken(scoped ref ReadOnlySpan<char> text)
    {
        while ((text = text.TrimStart()) is ['/', '/' or '*', .. var comment])
        {
            var terminator = text[1] == '/' ? "\n" : "*/";
            text = comment.IndexOf(terminator) is >= 0 and var end ? comment[(end + terminator.Length)..] : [];
        }

        var length = 0;
        if (text is ['"' or '\'', ..])
        {
            for (length = 1; length < text.Length && text[length] != text[0];)
            {
                length += text[length] == '\\' ? 2 : 1;
            }

            length++;
        }
        else
        {
            while (length < text.Length && (char.IsAsciiLetterOrDigit(text[length]) || text[length] == '_'))
            {
                length++;
            }
        }

        var token = text[..Math.Min(Math.Max(length, 1), text.Length)];
        text = text[token.Length..];
        return token;
    }

    private static int OfAvro(ReadOnlySpan<char> text)
    {
        const string attribute = "\"name\"";
        var sum = 0;
        while (text.IndexOf(attribute) is >= 0 and var start)
        {
            text = text[(start + attribute.Length)..];
            if (NextToken(ref text) is ":" && NextToken(ref text) is ['"', .. var name, '"'])
            {
                sum += Hash(name[(name.LastIndexOf('.') + 1)..]);
            }
        }

        return sum;
    }

    private static int Hash(ReadOnlySpan<char> name) => name.IsEmpty ? 0 : string.GetHashCode(name);
}
