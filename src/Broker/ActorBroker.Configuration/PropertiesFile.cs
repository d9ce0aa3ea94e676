using ActorBroker.Model.Text;
using ActorBroker.Platform;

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

    public static IReadOnlyList<Property> Parse(string text) => [.. Enumerate(text).Select(static one => one with { Pitfall = null })];

    /// <exception cref="IOException">The file is unreadable, too large or not text.</exception>
    internal static List<Property> Read(string path)
    {
        var properties = Enumerate(TextInput.ReadText(path)).Take(MaxProperties + 1).Select(one => one with { Source = path }).ToList();
        return properties.Count <= MaxProperties
            ? properties
            : throw new IOException($"{path} exceeds the limit of {MaxProperties} properties. Check that it is the right file.");
    }

    private static IEnumerable<Property> Enumerate(string text) => PropertiesSyntax.Parse(text)
        .Select(static one => new Property(one.Name, one.Value, one.Line) { Pitfall = FindPitfall(one.Written) });

    private static string? FindPitfall(string written)
    {
        var value = written.TrimEnd();
        if (value.Length < written.Length && PropertiesSyntax.ContinuesInNext(value))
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
}
