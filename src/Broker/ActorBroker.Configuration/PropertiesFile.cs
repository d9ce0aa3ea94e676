using System.Globalization;
using System.Text;
using ActorBroker.Model.Text;

namespace ActorBroker.Configuration;

/// <summary>One line of a properties file.</summary>
/// <param name="Line">From 1; of the first line where the property continues over several.</param>
public sealed record Property(string Name, string Value, int Line)
{
    /// <summary>Gets the file or the command-line option that contains the property.</summary>
    internal string Source { get; init; } = "";

    /// <summary>Gets a warning about syntax that is legal but rarely means what it seems to. It never contains the value.</summary>
    internal string? Pitfall { get; init; }

    /// <summary>Gets the start of a message about the property. A property of the command line has line 0.</summary>
    internal string Label => Line == 0 ? $"{Source} {Name}" : $"{Source}:{Line}: {Name}";
}

/// <summary>Java's properties format: <c>#</c> and <c>!</c> comments, <c>=</c>, <c>:</c> or white space after the name, a backslash that continues a line or escapes a character.</summary>
public static class PropertiesFile
{
    private const string BrokenContinuation =
        "White space follows the backslash at the end of the line, so the value does not continue on the next line. Remove it.";

    private const int MaxProperties = 10_000;

    /// <summary>Java's white space, and the invisible characters that come with text copied from a web page.</summary>
    private static readonly char[] Blanks = [' ', '\t', '\f', '\u00A0', '\u200B', '\uFEFF'];

    public static IReadOnlyList<Property> Parse(string text) => [.. Enumerate(text).Select(static one => one with { Pitfall = null })];

    /// <exception cref="IOException">The file is unreadable, too large or not text.</exception>
    internal static List<Property> Read(string path)
    {
        var properties = Enumerate(TextInput.ReadText(path)).Take(MaxProperties + 1).Select(one => one with { Source = path }).ToList();
        return properties.Count <= MaxProperties
            ? properties
            : throw new IOException($"{path} exceeds the limit of {MaxProperties} properties. Check that it is the right file.");
    }

    private static IEnumerable<Property> Enumerate(string text)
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

    private static string? FindPitfall(string written)
    {
        var value = written.TrimEnd();
        if (value.Length < written.Length && ContinuesInNext(value))
        {
            return BrokenContinuation;
        }

        if (value is ['"' or '\'' or '“' or '„' or '‘', .., '"' or '\'' or '”' or '“' or '’'])
        {
            return "In a properties file, quotes are part of the value. Remove the quotes.";
        }

        var unquoted = value[(value.LastIndexOf('"') + 1)..].Replace('\t', ' ');
        if (unquoted.Contains(" #", StringComparison.Ordinal) || unquoted.Contains(" //", StringComparison.Ordinal))
        {
            return "In a properties file, a comment after a value is part of the value. Move the comment to a separate line.";
        }

        var escapes = value.Replace(@"\\", "").Split('\\').Skip(1);
        return value is [_, ':', '\\', not '\\', ..] or ['.', '\\', not '\\', ..]
            || escapes.Any(static rest => rest is [not ('t' or 'n' or 'r' or 'f' or 'u'), ..] && char.IsLetterOrDigit(rest[0]))
            ? @"In a properties file, a single backslash is an escape character. Write \\, or / in a path."
            : null;
    }

    private static bool ContinuesInNext(string line)
    {
        var backslashes = line.Length - line.TrimEnd('\\').Length;
        return backslashes % 2 == 1;
    }

    private static Property Split(string line, int number)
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

        return new Property(Unescape(line[..end]), Unescape(rest).TrimEnd(), number) { Pitfall = FindPitfall(rest) };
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
            if (c == 'u' && i + 4 < text.Length && ushort.TryParse(text.AsSpan(i + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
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
