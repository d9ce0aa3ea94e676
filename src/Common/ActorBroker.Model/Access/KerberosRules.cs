using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Model.Patterns;

namespace ActorBroker.Model.Access;

/// <summary>
/// Kafka's <c>sasl.kerberos.principal.to.local.rules</c>: makes a user's name of a Kerberos principal, <c>name@REALM</c> or <c>name/host@REALM</c>. The first rule that fits counts.
/// <c>DEFAULT</c> takes the name of principals of the machine's own realm. <c>RULE:[n:format](pattern)s/from/to/g</c> is for principals of n parts: the format has <c>$0</c> for the realm,
/// <c>$1</c> and <c>$2</c> for the parts, the pattern has to fit the whole, and what <c>from</c> finds is replaced once, or with the <c>g</c> everywhere. <c>/L</c> or <c>/U</c> behind it is for
/// lower or upper case. Everything after the format may be left out.
/// </summary>
public sealed partial class KerberosRules
{
    /// <summary>Patterns are the operator's, names the clients': a pattern that tries for so long on one name does not fit it.</summary>
    private static readonly TimeSpan LongestMatch = TimeSpan.FromSeconds(1);

    private readonly Rule[] rules;

    private KerberosRules(Rule[] rules) => this.rules = rules;

    /// <exception cref="FormatException">A rule cannot be read; the message says which and why.</exception>
    public static KerberosRules Parse(IReadOnlyList<string> rules) =>
        rules.Count > 0 ? new KerberosRules([.. rules.Select(ReadRule)]) : throw new FormatException("expected at least one rule, such as DEFAULT");

    /// <param name="principal">As Kerberos writes it.</param>
    /// <param name="defaultRealm">The machine's own; null when it has none.</param>
    /// <returns>The user's name; null when no rule fits, or the first that does leaves a slash or an at sign in it.</returns>
    public string? Apply(string principal, string? defaultRealm)
    {
        // Where a part of the name has one of the separators itself, there is a backslash.
        if (principal.Contains('\\') || Principal().Match(principal) is not { Success: true } parts)
        {
            return null;
        }

        var (name, host, realm) = (parts.Groups["name"].Value, parts.Groups["host"], parts.Groups["realm"].Value);
        string[] values = host.Success ? [realm, name, host.Value] : [realm, name];
        try
        {
            var made = rules.Select(rule => (Rule: rule, Name: rule.IsDefault ? (realm == defaultRealm ? name : null) : rule.Apply(values))).FirstOrDefault(static made => made.Name is not null);
            return string.IsNullOrEmpty(made.Name) || made.Name.AsSpan().ContainsAny('/', '@') ? null : made.Rule.InCase(made.Name);
        }
        catch (RegexMatchTimeoutException)
        {
            return null;
        }
    }

    private static Rule ReadRule(string text)
    {
        if (text == "DEFAULT")
        {
            return new Rule();
        }

        if (Syntax().Match(text) is not { Success: true } rule)
        {
            throw new FormatException($"expected DEFAULT or RULE:[n:format](pattern)s/from/to/g, found \"{text}\"");
        }

        var format = rule.Groups["format"].Value;
        if (!int.TryParse(rule.Groups["parts"].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var parts) || Place().Matches(format).Any(place => !IsPlace(place, parts)))
        {
            throw new FormatException(
                $"the format of \"{text}\" may use only $0 for the realm and $1 to ${parts} for the parts of the name");
        }

        try
        {
            return new Rule
            {
                Parts = parts,
                Format = format,
                Pattern = rule.Groups["pattern"] is { Success: true } pattern
                    ? new Regex($@"\A(?:{RegexDialect.FromJava(pattern.Value)})\z", RegexOptions.CultureInvariant, LongestMatch)
                    : null,
                From = rule.Groups["from"] is { Success: true } from
                    ? new Regex(RegexDialect.FromJava(from.Value), RegexOptions.CultureInvariant, LongestMatch)
                    : null,
                To = rule.Groups["to"].Value,
                Times = rule.Groups["all"].Success ? -1 : 1,
                Case = rule.Groups["case"].Value,
            };
        }
        catch (ArgumentException error)
        {
            throw new FormatException($"\"{text}\" contains an invalid regular expression: {error.Message}", error);
        }
    }

    private static bool IsPlace(Match place, int parts) => int.TryParse(place.Groups["number"].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= parts;

    [GeneratedRegex(@"\A(?<name>[^/@]+)(/(?<host>[^/@]*))?@(?<realm>[^/@]+)\z", RegexOptions.ExplicitCapture)]
    private static partial Regex Principal();

    [GeneratedRegex(@"\ARULE:\[(?<parts>[0-9]+):(?<format>[^\]]*)\](\((?<pattern>[^)]*)\))?(s/(?<from>[^/]*)/(?<to>[^/]*)/(?<all>g)?)?/?(?<case>[LU])?\z", RegexOptions.ExplicitCapture)]
    private static partial Regex Syntax();

    [GeneratedRegex(@"\$(?<number>[0-9]*)", RegexOptions.ExplicitCapture)]
    private static partial Regex Place();

    /// <summary>Without a format it is <c>DEFAULT</c>.</summary>
    private sealed class Rule
    {
        public bool IsDefault => Format is null;

        public int Parts { get; init; }

        public string? Format { get; init; }

        public Regex? Pattern { get; init; }

        public Regex? From { get; init; }

        public string To { get; init; } = "";

        /// <summary>How often it replaces; -1 for everywhere.</summary>
        public int Times { get; init; }

        public string Case { get; init; } = "";

        /// <param name="values">The realm, and the parts of the name.</param>
        public string? Apply(string[] values)
        {
            if (values.Length - 1 != Parts)
            {
                return null;
            }

            var name = Place().Replace(Format!, place => values[int.Parse(place.Groups["number"].Value, CultureInfo.InvariantCulture)]);
            return Pattern?.IsMatch(name) == false ? null : From?.Replace(name, match => JavaReplacement.Expand(To, match), Times) ?? name;
        }

        public string InCase(string name) => Case switch { "L" => name.ToLowerInvariant(), "U" => name.ToUpperInvariant(), _ => name };
    }
}
