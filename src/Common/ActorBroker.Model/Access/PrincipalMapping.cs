using System.Text.RegularExpressions;
using ActorBroker.Model.Patterns;

namespace ActorBroker.Model.Access;

/// <summary>
/// Kafka's <c>ssl.principal.mapping.rules</c> (KIP-371): makes a user's name of the distinguished name in a certificate. The rules are separated by commas, and the first that
/// fits counts: <c>DEFAULT</c> takes the whole name, <c>RULE:pattern/replacement/</c> with an <c>L</c> or <c>U</c> behind it for lower or upper case needs a pattern that fits the whole name.
/// </summary>
public sealed class PrincipalMapping
{
    private const string Default = "DEFAULT";
    private const string RulePrefix = "RULE:";

    /// <summary>Patterns are the operator's, names the clients': a pattern that tries for so long on one name does not fit it.</summary>
    private static readonly TimeSpan LongestMatch = TimeSpan.FromSeconds(1);

    private readonly List<Rule> rules = [];

    private PrincipalMapping()
    {
    }

    /// <exception cref="FormatException">A rule cannot be read; the message says which and why.</exception>
    public static PrincipalMapping Parse(string rules)
    {
        var mapping = new PrincipalMapping();
        var position = SkipSpace(rules, 0);
        while (position < rules.Length)
        {
            mapping.rules.Add(ReadRule(rules, ref position));
            position = SkipSpace(rules, position);
            if (position < rules.Length && rules[position] != ',')
            {
                throw new FormatException($"expected a comma before \"{rules[position..]}\"");
            }

            position = SkipSpace(rules, position + 1);
        }

        return mapping.rules.Count > 0 ? mapping : throw new FormatException($"expected at least one rule, such as {Default}");
    }

    /// <param name="distinguishedName">As RFC 2253 writes it.</param>
    /// <returns>The user's name; null when no rule fits.</returns>
    public string? Apply(string distinguishedName)
    {
        foreach (var rule in rules)
        {
            if (rule.Apply(distinguishedName) is { } name)
            {
                return name;
            }
        }

        return null;
    }

    private static Rule ReadRule(string rules, ref int position)
    {
        if (string.CompareOrdinal(rules, position, Default, 0, Default.Length) == 0)
        {
            position += Default.Length;
            return new Rule(null, "", 'N');
        }

        if (string.CompareOrdinal(rules, position, RulePrefix, 0, RulePrefix.Length) != 0)
        {
            throw new FormatException($"expected {Default} or {RulePrefix}pattern/replacement/, found \"{rules[position..]}\"");
        }

        position += RulePrefix.Length;
        var pattern = ReadPart(rules, ref position);
        var replacement = ReadPart(rules, ref position);
        var change = position < rules.Length && rules[position] is 'L' or 'U' ? rules[position++] : 'N';
        try
        {
            var regex = new Regex($@"\A(?:{RegexDialect.FromJava(pattern)})\z", RegexOptions.CultureInvariant, LongestMatch);
            return new Rule(regex, replacement, change);
        }
        catch (ArgumentException error)
        {
            throw new FormatException($"the pattern \"{pattern}\" is not a valid regular expression: {error.Message}", error);
        }
    }

    /// <summary>Up to the next slash without a backslash; escapes stay, since pattern and replacement know them.</summary>
    private static string ReadPart(string rules, ref int position)
    {
        var start = position;
        for (; position < rules.Length; position++)
        {
            if (rules[position] == '/')
            {
                return rules[start..position++];
            }

            position += rules[position] == '\\' ? 1 : 0;
        }

        throw new FormatException($"expected {RulePrefix}pattern/replacement/, found the unterminated rule \"{rules[start..]}\"");
    }

    private static int SkipSpace(string text, int position)
    {
        while (position < text.Length && char.IsWhiteSpace(text[position]))
        {
            position++;
        }

        return position;
    }

    /// <param name="Pattern">Null to take every name as it is.</param>
    /// <param name="Change">L and U for lower and upper case.</param>
    private sealed record Rule(Regex? Pattern, string Replacement, char Change)
    {
        public string? Apply(string name)
        {
            if (Pattern is null)
            {
                return name;
            }

            try
            {
                return Pattern.Match(name) is { Success: true } match ? InCase(JavaReplacement.Expand(Replacement, match)) : null;
            }
            catch (RegexMatchTimeoutException)
            {
                return null;
            }
        }

        private string InCase(string name) => Change switch { 'L' => name.ToLowerInvariant(), 'U' => name.ToUpperInvariant(), _ => name };
    }
}
