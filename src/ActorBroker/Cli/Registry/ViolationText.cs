using System.Text.RegularExpressions;

namespace ActorBroker.Cli.Registry;

/// <summary>Rewrites a registry's compatibility messages, which look like JSON but are not, as lines for a terminal.</summary>
internal static partial class ViolationText
{
    /// <summary>Returns indented lines, without the old schema's text. A message of an unknown form is kept as it is.</summary>
    public static IEnumerable<string> Lines(IEnumerable<string> messages) => messages.SelectMany<string, string>(static message =>
        Violation().Match(message) is { Success: true, Groups: var parts } ? [$"  {parts[2]} ({parts[1]})", $"    {parts[3]}"]
        : Version().Match(message) is { Success: true } version ? [$"  Compared with version {version.Groups[1]}."]
        : Level().Match(message) is { Success: true } level ? [$"  The compatibility level is {level.Groups[1]}."]
        : message.StartsWith("{oldSchema:", StringComparison.Ordinal) ? []
        : [$"  {message}"]);

    /// <summary>Rewrites the error for a rejected registration, which has all the messages in one line.</summary>
    public static string Expand(string error) => Rejection().Match(error) is { Success: true, Groups: var parts }
        ? string.Join(Environment.NewLine, Lines(Separator().Split(parts[2].Value)).Prepend($"{parts[1]}{parts[3]}"))
        : error;

    [GeneratedRegex(@"^\{errorType:'(\w+)', description:'(.*)', additionalInfo:'(.*)'\}$", RegexOptions.Singleline)]
    private static partial Regex Violation();

    [GeneratedRegex(@"^\{oldSchemaVersion: (\d+)\}$")]
    private static partial Regex Version();

    [GeneratedRegex(@"^\{validateFields: '\w+', compatibility: '(\w+)'\}$")]
    private static partial Regex Level();

    [GeneratedRegex(@"^(.*?), details: \[(\{.*\})\](.*)$", RegexOptions.Singleline)]
    private static partial Regex Rejection();

    [GeneratedRegex(@", (?=\{(?:errorType|oldSchemaVersion|oldSchema|validateFields):)")]
    private static partial Regex Separator();
}
