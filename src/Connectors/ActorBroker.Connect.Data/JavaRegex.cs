using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Model.Patterns;

namespace ActorBroker.Connect.Data;

/// <summary>A regular expression in Java's syntax. A match that exceeds the timeout throws.</summary>
internal sealed class JavaRegex
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly Regex anywhere;
    private readonly Regex whole;

    /// <exception cref="ArgumentException">The pattern is invalid.</exception>
    public JavaRegex(string pattern)
    {
        var translated = RegexDialect.FromJava(pattern);
        anywhere = Create(translated, Timeout);
        whole = Create($@"\A(?:{translated})\z", Timeout);
    }

    /// <summary>Returns the equivalent .NET expression, for callers that need the matches or another timeout.</summary>
    /// <exception cref="ArgumentException">The pattern is invalid.</exception>
    public static Regex Translate(string pattern, TimeSpan timeout) => Create(RegexDialect.FromJava(pattern), timeout);

    /// <exception cref="PluginSettingsException">The pattern is invalid.</exception>
    public static JavaRegex FromSetting(string setting, string pattern)
    {
        try
        {
            return new(pattern);
        }
        catch (ArgumentException error)
        {
            throw new PluginSettingsException(setting, $"Invalid regular expression. {error.Message}");
        }
    }

    /// <summary>Returns whether the whole text matches.</summary>
    public bool IsMatch(string text) => whole.IsMatch(text);

    /// <summary>Replaces the first match. <c>$1</c> and <c>${name}</c> are groups, and a backslash escapes a character.</summary>
    /// <exception cref="ConnectDataException">The replacement is malformed or names a missing group.</exception>
    public string ReplaceFirst(string text, string replacement) => anywhere.Replace(text, match => Expand(replacement, match), 1);

    /// <summary>Replaces every match, with the syntax of <see cref="ReplaceFirst"/>.</summary>
    public string ReplaceAll(string text, string replacement) => anywhere.Replace(text, match => Expand(replacement, match));

    /// <summary>Returns the replacement for one match, with the syntax of <see cref="ReplaceFirst"/>.</summary>
    public static string Expand(string replacement, Match match)
    {
        var result = new StringBuilder();
        for (var rest = replacement.AsSpan(); !rest.IsEmpty;)
        {
            var (part, length) = rest switch
            {
                ['$', ..] => ReadGroup(rest, match),
                ['\\'] => throw new ConnectDataException("The replacement ends with a backslash. Escape it or remove it."),
                ['\\', var escaped, ..] => (escaped.ToString(), 2),
                _ => (rest[0].ToString(), 1),
            };
            result.Append(part);
            rest = rest[length..];
        }

        return result.ToString();
    }

    private static Regex Create(string translated, TimeSpan timeout)
    {
        try
        {
            return new Regex(translated, RegexOptions.CultureInvariant, timeout);
        }
        catch (RegexParseException error)
        {
            // .NET's message quotes the translated pattern, which the user has never seen.
            throw new ArgumentException($"Syntax error: {error.Error}.");
        }
    }

    private static (string Value, int Length) ReadGroup(ReadOnlySpan<char> reference, Match match)
    {
        if (reference is [_, '{', > '9', ..] && reference.IndexOf('}') is > 0 and var end
            && match.Groups.TryGetValue(reference[2..end].ToString(), out var named))
        {
            return (named.Value, end + 1);
        }

        // The longest run of digits that is a group's number counts. .NET lists the named groups again at the end.
        var groups = match.Groups.Keys.Count(static name => char.IsAsciiDigit(name[0]));
        var (number, length) = (0, 1);
        while (length < reference.Length && char.IsAsciiDigit(reference[length]) && (number * 10) + reference[length] - '0' < groups)
        {
            number = (number * 10) + reference[length++] - '0';
        }

        return length > 1
            ? (match.Groups[number].Value, length)
            : throw new ConnectDataException(
                @"The replacement refers to a group that the pattern does not have. Write \$ for a literal $.");
    }
}
