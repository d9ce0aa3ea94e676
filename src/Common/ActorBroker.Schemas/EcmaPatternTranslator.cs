using System.Text;
using System.Text.RegularExpressions;

namespace ActorBroker.Schemas;

/// <summary>Rewrites an ECMA-262 pattern with the <c>u</c> flag for .NET, which matches UTF-16 code units and has other classes.</summary>
/// <remarks>Syntax that ECMA-262 does not define is left for .NET to interpret or reject, because stored schemas may use it.</remarks>
internal static partial class EcmaPatternTranslator
{
    private const int MaxTranslatedLength = 500_000;

    /// <summary>One code point or class escape.</summary>
    private const string Member = @"\\[pP]\{[\w=]+\}|\\u\{[0-9A-Fa-f]{1,6}\}|\\u[Dd][89ABab][0-9A-Fa-f]{2}\\u[Dd][C-Fc-f][0-9A-Fa-f]{2}"
        + @"|\\u[0-9A-Fa-f]{4}|\\x[0-9A-Fa-f]{2}|\\c?.|[\uD800-\uDBFF][\uDC00-\uDFFF]|.";

    private static readonly CodePointSet Digits = CodePointSet.Parse("30-39");
    private static readonly CodePointSet WordCharacters = CodePointSet.Parse("30-39 41-5A 5F 61-7A");
    private static readonly CodePointSet Spaces = CodePointSet.Parse("9-D 20 A0 1680 2000-200A 2028-2029 202F 205F 3000 FEFF");
    private static readonly CodePointSet Dot = CodePointSet.Parse("A D 2028-2029").Complement();

    [GeneratedRegex(@"\[\^\]|\[\^?\]?(?>\\c?.|[^\]])*\]|" + Member, RegexOptions.Singleline)]
    private static partial Regex Tokens { get; }

    [GeneratedRegex(Member, RegexOptions.Singleline)]
    private static partial Regex Members { get; }

    /// <summary>Gets the start of a group whose flags change the meaning of <c>.</c>, <c>$</c> and classes.</summary>
    [GeneratedRegex(@"\G\(\?[-+A-Za-z]")]
    private static partial Regex Flags { get; }

    /// <returns>The translation, and an outline of it in which each translated class is one letter.</returns>
    /// <exception cref="ArgumentException">The translation is too long, or the pattern has one of Java's escapes.</exception>
    public static (string Pattern, string Outline) Translate(string text)
    {
        var (pattern, outline) = (new StringBuilder(), new StringBuilder());
        foreach (var match in Tokens.EnumerateMatches(text))
        {
            var token = text.Substring(match.Index, match.Length);
            if (Flags.IsMatch(text, match.Index))
            {
                return (text, text);
            }

            // Repeating a class of code units needs no backtracking state for each character.
            var isRepeated = text.AsSpan(match.Index + match.Length) is ['*' or '+', ..];
            var (translated, outlined) = SetOf(token) switch
            {
                null => token == "$" ? (@"\z", token) : (token, token),
                var set when !set.HasPairs || (set.HasAllPairs && isRepeated) => (set.ToUnitClass(), "x"),
                var set => (set.ToAtom(), "(?:x)"),
            };
            outline.Append(outlined);
            if (pattern.Append(translated).Length > MaxTranslatedLength)
            {
                throw new ArgumentException("it has too many Unicode properties");
            }
        }

        return (pattern.ToString(), outline.ToString());
    }

    /// <summary>Returns null for a token that needs no translation.</summary>
    private static CodePointSet? SetOf(string token) => token switch
    {
        "." => Dot,
        ['[', '^', .. var members, ']'] => ClassOf(members)?.Complement(),
        ['[', .. var members, ']'] => ClassOf(members),
        ['\\', 'p' or 'P' or 'u' or 'd' or 'D' or 's' or 'S' or 'w' or 'W' or 'Q' or 'h' or 'H' or 'R' or 'V' or 'X', ..]
            or [>= '\uD800' and <= '\uDBFF', _] => MemberOf(token),
        _ => null,
    };

    private static CodePointSet? ClassOf(string body)
    {
        var tokens = Members.Matches(body).Select(static match => match.Value).ToArray();
        var members = new List<CodePointSet>();
        for (var i = 0; i < tokens.Length; i++)
        {
            // In .NET, "-[" subtracts a class.
            if (MemberOf(tokens[i]) is not { } member || (i > 0 && tokens.AsSpan(i) is ["-", "[", ..])
                || tokens.AsSpan(i) is [_, "-", "[", ..])
            {
                return null;
            }

            if (member.Only is { } first && tokens.AsSpan(i) is [_, "-", var end, ..])
            {
                if (MemberOf(end)?.Only is not { } last || last < first)
                {
                    return null;
                }

                (member, i) = (new((first, last)), i + 2);
            }

            members.Add(member);
        }

        return CodePointSet.Union(members);
    }

    private static CodePointSet? MemberOf(string token) => token switch
    {
        @"\d" => Digits,
        @"\w" => WordCharacters,
        @"\s" => Spaces,

        // .NET would match the letter itself.
        @"\Q" or @"\h" or @"\H" or @"\R" or @"\V" or @"\X" => throw new ArgumentException($"Java's {token} is not supported"),
        ['\\', 'p', '{', .. var name, '}'] => UnicodeProperties.Find(name),
        ['\\', 'D' or 'W' or 'S' or 'P', .. var rest] => MemberOf($"\\{char.ToLowerInvariant(token[1])}{rest}")?.Complement(),
        _ => CodePointOf(token) is { } point and (< 0xD800 or > 0xDFFF) and <= CodePointSet.MaxCodePoint ? new((point, point)) : null,
    };

    private static int? CodePointOf(string token) => token switch
    {
        [var only] => only,
        ['\\', 'u', '{', .. var hex, '}'] => Hex(hex),
        ['\\', 'u', ..] when token.Length == 12 => char.ConvertToUtf32((char)Hex(token[2..6]), (char)Hex(token[8..])),
        ['\\', 'u' or 'x', _, ..] => Hex(token[2..]),
        ['\\', 'c', var letter] when char.IsAsciiLetter(letter) => letter % 32,
        ['\\', var escape] when "btnvfr".IndexOf(escape) is >= 0 and var index => '\b' + index,
        ['\\', var symbol] when !char.IsLetterOrDigit(symbol) => symbol,
        ['\\', ..] => null,
        _ => char.ConvertToUtf32(token, 0),
    };

    private static int Hex(string digits) => Convert.ToInt32(digits, 16);
}
