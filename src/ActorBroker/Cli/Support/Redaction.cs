using System.Text.RegularExpressions;
using ActorBroker.Configuration;

namespace ActorBroker.Cli.Support;

/// <summary>Takes secrets out of files with settings, of ours or of Kafka's. Rather too much goes than too little: whatever has a name like a secret's, with all that is in its braces.</summary>
internal static partial class Redaction
{
    private const string Hidden = "(hidden)";

    public static string Apply(string text)
    {
        var lines = new List<string>();
        var depth = 0;
        var awaitsValue = false;
        foreach (var line in Blocks().Replace(text, $"\"{Hidden}\"").Split('\n'))
        {
            if (depth > 0 || awaitsValue)
            {
                depth = Math.Max(0, depth + Balance(line));
                awaitsValue = (awaitsValue && IsBlank(line)) || line.TrimEnd().EndsWith('\\');
            }
            else if (Secret().Match(line) is { Success: true } secret)
            {
                // A value can start on a later line, and a property can continue on the next.
                var end = secret.Index + secret.Length;
                lines.Add($"{SettingsDescription.WithoutCredentials(line[..end])} {Hidden}");
                depth = Math.Max(0, Balance(line[secret.Index..]));
                awaitsValue = (depth == 0 && IsBlank(line[end..])) || line.TrimEnd().EndsWith('\\');
            }
            else
            {
                lines.Add(SettingsDescription.WithoutCredentials(line));
            }
        }

        return string.Join('\n', lines);
    }

    /// <summary>Also removes known secrets, which a substitution can take from a key of any name.</summary>
    public static string Apply(string text, IEnumerable<string> secrets) => secrets.Where(static secret => secret.Length > 0).Aggregate(
        Apply(text), static (rest, secret) => Regex.Replace(rest, $@"(?<![\w.-]){Regex.Escape(secret)}(?![\w.-])", Hidden));

    private static bool IsBlank(string text) => text.Trim() is "" or ['#', ..] or ['/', '/', ..];

    private static int Balance(string line) => line.Count(static c => c is '{' or '[') - line.Count(static c => c is '}' or ']');

    /// <summary>Texts over several lines, as keys and certificates are.</summary>
    [GeneratedRegex("\"\"\".*?\"\"\"|-----BEGIN.*?-----END[^-\n]*-----", RegexOptions.Singleline)]
    private static partial Regex Blocks();

    /// <summary>Matches a key with a name like a secret's and its separator, at the start of a line or within brackets.</summary>
    [GeneratedRegex(
        @"(?<=^|[{,\[])\s*[\w.""-]*(?:pas+w|secret|cookie|jaas|token|credential|users|headers|connection.?string|\bkeys?\b|\bazure\b)"
        + @"[\w.""-]*\s*(?:\+?=|[:{]|$|(?=#|//)|(?<=\s)(?=\S))", RegexOptions.IgnoreCase)]
    private static partial Regex Secret();
}
