using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.Postgres.Types;

/// <summary>Parses PostgreSQL's output for arrays, hstore and bit strings.</summary>
internal static class PgText
{
    public static List<object?> ParseArray(ReadOnlySpan<char> text, PgTextParser parse, char delimiter, bool allowsNull)
    {
        // Bounds such as [0:1]= may precede the elements.
        text = text[(text.IndexOf('{') + 1)..^1];
        if (text is ['{', ..])
        {
            throw new ConnectDataException("The array has several dimensions, but its schema has one.");
        }

        var items = new List<object?>();
        while (!text.IsEmpty)
        {
            items.Add(TakeItem(ref text, delimiter) switch
            {
                { } item => parse(item),
                _ => allowsNull ? null : throw new ConnectDataException("The schema of this array does not allow null elements."),
            });
            text = text.TrimStart(delimiter);
        }

        return items;
    }

    public static ConnectMap ParseHstore(ReadOnlySpan<char> text)
    {
        var map = new ConnectMap();
        while (!text.IsEmpty)
        {
            var key = TakeItem(ref text, '=');
            text = text["=>".Length..];
            map[key] = TakeItem(ref text, ',');
            text = text.TrimStart(", ");
        }

        return JavaHashOrder.Apply(map);
    }

    /// <summary>Returns the bits as a little-endian number without leading zeros.</summary>
    public static byte[] ParseBits(ReadOnlySpan<char> text)
    {
        text = text.TrimStart('0');
        var bytes = new byte[(text.Length + 7) / 8];
        for (var bit = 0; bit < text.Length; bit++)
        {
            bytes[bit / 8] |= (byte)((text[^(bit + 1)] - '0') << (bit % 8));
        }

        return bytes;
    }

    private static string? TakeItem(ref ReadOnlySpan<char> text, char delimiter)
    {
        if (text[0] != '"')
        {
            var bare = text.IndexOf(delimiter) is >= 0 and var end ? text[..end] : text;
            text = text[bare.Length..];
            return bare is "NULL" ? null : bare.ToString();
        }

        var item = new StringBuilder();
        var index = 1;
        for (; text[index] != '"'; index++)
        {
            item.Append(text[index] == '\\' ? text[++index] : text[index]);
        }

        text = text[(index + 1)..];
        return item.ToString();
    }
}
