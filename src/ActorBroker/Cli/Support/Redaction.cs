using System.Text.RegularExpressions;

namespace ActorBroker.Cli.Support;

/// <summary>Takes secrets out of files with settings, of ours or of Kafka's. Rather too much goes than too little: whatever has a name like a secret's, with all that is in its braces.</summary>
internal static partial class Redaction
{
    private const string Hidden = "(hidden)";

    public static string Apply(string text)
    {
        var lines = new List<string>();
        var depth = 0;
        foreach (var line in Blocks().Replace(text, $"\"{Hidden}\"").Split('\n'))
        {
            if (depth > 0)
            {
                depth = Math.Max(0, depth + Balance(line));
            }
            else if (Secret().Match(line) is { Success: true } secret)
            {
                lines.Add($"{secret.Groups[1].Value} {Hidden}");
                depth = Math.Max(0, Balance(line));
            }
            else
            {
                lines.Add(line);
            }
        }

        return string.Join('\n', lines);
    }

    private static int Balance(string line) => line.Count(static c => c is '{' or '[') - line.Count(static c => c is '}' or ']');

    /// <summary>Texts over several lines, as keys and certificates are.</summary>
    [GeneratedRegex("\"\"\".*?\"\"\"|-----BEGIN.*?-----END[^-\n]*-----", RegexOptions.Singleline)]
    private static partial Regex Blocks();

    [GeneratedRegex(@"^(\s*[\w.""-]*(?:password|passwd|secret|cookie|jaas|token|credential|users|\bkeys?\b|\bazure\b)[\w.""-]*\s*[=:{])", RegexOptions.IgnoreCase)]
    private static partial Regex Secret();
}
