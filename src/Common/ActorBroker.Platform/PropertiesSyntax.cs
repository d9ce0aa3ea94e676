using System.Globalization;
using System.Text;

namespace ActorBroker.Platform;

/// <param name="Written">The value before its escapes are resolved.</param>
internal sealed record PropertyLine(string Name, string Value, int Line, string Written);

/// <summary>Parses Java's properties format.</summary>
internal static class PropertiesSyntax
{
    /// <summary>Java's white space, and the invisible characters that come with text copied from a web page.</summary>
    private static readonly char[] Blanks = [' ', '\t', '\f', '\u00A0', '\u200B', '\uFEFF'];

    public static IEnumerable<PropertyLine> Parse(string text)
    {
        using var lines = new StringReader(text);
        for (var number = 1; lines.ReadLine()?.TrimStart(Blanks) is { } line; number++)
        {
            if (line.Length == 0 || line[0] is '#' or '!')
            {
                continue;
            }

            var first = number;
            var joined = new StringBuilder();
            for (; ContinuesInNext(line) && lines.ReadLine() is { } next; number++)
            {
                joined.Append(line.AsSpan(..^1));
                line = next.TrimStart(Blanks);
            }

            yield return Split(joined.Append(line).ToString(), first);
        }
    }

    public static bool ContinuesInNext(string line)
    {
        var backslashes = line.Length - line.TrimEnd('\\').Length;
        return backslashes % 2 == 1;
    }

    private static PropertyLine Split(string line, int number)
    {
        var end = 0;
        while (end < line.Length && line[end] is not ('=' or ':') && !Blanks.Contains(line[end]))
        {
            end += line[end] == '\\' ? 2 : 1;
        }

        end = Math.Min(end, line.Length);
        var rest = line[end..].TrimStart(Blanks);
        if (rest.Length > 0 && rest[0] is '=' or ':')
        {
            rest = rest[1..].TrimStart(Blanks);
        }

        return new PropertyLine(Unescape(line[..end]), Unescape(rest).TrimEnd(), number, rest);
    }

    private static string Unescape(string text)
    {
        if (!text.Contains('\\'))
        {
            return text;
        }

        var result = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\' || i + 1 == text.Length)
            {
                result.Append(text[i] == '\\' ? "" : text[i].ToString());
                continue;
            }

            var c = text[++i];
            if (c == 'u' && i + 4 < text.Length
                && ushort.TryParse(text.AsSpan(i + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
            {
                result.Append((char)code);
                i += 4;
                continue;
            }

            result.Append(c switch { 't' => '\t', 'n' => '\n', 'r' => '\r', 'f' => '\f', _ => c });
        }

        return result.ToString();
    }
}
