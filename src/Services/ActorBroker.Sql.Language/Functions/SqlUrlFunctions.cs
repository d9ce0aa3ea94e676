using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The URL functions. They avoid parsing with <see cref="Uri"/>, which normalises hosts, ports and paths.</summary>
internal static partial class SqlUrlFunctions
{
    private const string Category = "URLs";

    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Scalar("URL_ENCODE_PARAM", Category, "Encodes text as an HTML form does. A space becomes a plus sign.")
            .Add("STRING text", "STRING",
                a => Uri.EscapeDataString((string)a[0]!).Replace("%20", "+").Replace("%2A", "*").Replace("~", "%7E"));
        registry.Scalar("URL_DECODE_PARAM", Category, "Decodes percent escapes and plus signs.")
            .Add("STRING text", "STRING", a => WebUtility.UrlDecode(CheckEscapes((string)a[0]!)));
        foreach (var part in new[] { "protocol", "host", "path", "query", "fragment" })
        {
            registry.Scalar($"URL_EXTRACT_{part.ToUpperInvariant()}", Category, $"Returns the decoded {part} of a URL, or NULL.")
                .Add("STRING url", "STRING", a => Extract((string)a[0]!, part) is { } text ? Uri.UnescapeDataString(text) : null);
        }

        registry.Scalar("URL_EXTRACT_PORT", Category, "Returns the port of a URL, or NULL if it has no explicit port.")
            .Add("STRING url", "INT",
                a => int.TryParse(Extract((string)a[0]!, "port"), CultureInfo.InvariantCulture, out var n) ? n : null);
        registry.Scalar("URL_EXTRACT_PARAMETER", Category, "Returns the decoded value of the first query parameter with a name, or NULL.")
            .Add("STRING url, STRING name", "STRING", a => Parameter(Extract((string)a[0]!, "query"), (string)a[1]!));
    }

    private static string? Extract(string url, string part)
    {
        if (ForbiddenCharacter().IsMatch(url) || Parts().Match(CheckEscapes(url)) is not { Success: true } match)
        {
            throw new SqlValueException("The text is not a valid URL. Spaces and other special characters must be percent-encoded.");
        }

        return match.Groups[part] is { Success: true } group ? group.Value : null;
    }

    private static string? Parameter(ReadOnlySpan<char> query, string name)
    {
        foreach (var range in query.Split('&'))
        {
            var pair = query[range];
            var equals = pair.IndexOf('=');
            if (!pair.IsEmpty && Uri.UnescapeDataString(equals < 0 ? pair : pair[..equals]) == name)
            {
                return equals < 0 ? "" : Uri.UnescapeDataString(pair[(equals + 1)..]);
            }
        }

        return null;
    }

    private static string CheckEscapes(string text) =>
        BrokenEscape().IsMatch(text) ? throw new SqlValueException("A percent sign must be followed by two hexadecimal digits.") : text;

    // The first alternative is a URI without a hierarchy, such as mailto:a@example.com. Atomic groups keep matching linear.
    [GeneratedRegex("""
        \A(?> (?<protocol>[A-Za-z][A-Za-z0-9+.-]*): [^/\#][^\#]*
            | (?:(?<protocol>[A-Za-z][A-Za-z0-9+.-]*):)?
              (?>// (?:[^/?\#@]*@)? (?<host>\[[^\]/]*\]|[^/?\#:]+)? (?::(?<port>[^/?\#]*))?)?
              (?<path>[^?\#]*) (?:\?(?<query>[^\#]*))? )
        (?:\#(?<fragment>[^\#]*))?\z
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Parts();

    [GeneratedRegex("""[\s\p{Cc}"<>\\^`{|}]""")]
    private static partial Regex ForbiddenCharacter();

    [GeneratedRegex("%(?![0-9A-Fa-f]{2})")]
    private static partial Regex BrokenEscape();
}
