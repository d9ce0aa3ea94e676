using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace ActorBroker.Schemas;

/// <summary>A regular expression from an untrusted schema. An unusable one fails only when it is matched.</summary>
/// <remarks>
/// The engine checks its timeout when it backtracks, but not while a loop advances and saves backtracking states. So the
/// number of states is estimated before a match.
/// </remarks>
internal sealed partial class JsonSchemaPattern
{
    public const int ValidationTimeoutMs = 1_000;

    private const int MaxLength = 4_096;
    private const int MaxMandatoryStates = 100_000;
    private const int MaxStates = 4_000_000;
    private const int StatesPerCapture = 3;

    private readonly string source;
    private readonly double statesPerCharacter;

    public JsonSchemaPattern(string text, int timeoutMs)
    {
        source = text;

        // JsonSchema.Net identifies a pattern by its text, and two patterns may have one translation.
        var label = $"(?#{Convert.ToHexString(Encoding.UTF8.GetBytes(text))})";
        try
        {
            var (pattern, outline) = text.Length <= MaxLength
                ? EcmaPatternTranslator.Translate(text)
                : throw new ArgumentException($"it exceeds {MaxLength} characters");
            statesPerCharacter = Weigh(outline);
            Regex = new Regex(label + pattern, RegexOptions.ECMAScript, TimeSpan.FromMilliseconds(timeoutMs));
        }
        catch (ArgumentException error)
        {
            SyntaxError = error is RegexParseException syntax ? $"it is not valid ECMA-262 ({syntax.Error})" : error.Message;
            Regex = new Regex(label + "(?!)");
        }
    }

    /// <summary>Gets why the pattern cannot be matched, and a new schema must not have it; null if it is usable.</summary>
    public string? SyntaxError { get; }

    /// <summary>Safe only for text that has passed <see cref="IsMatch(string)"/>.</summary>
    public Regex Regex { get; }

    [GeneratedRegex(@"\\c?.|\[\^\]|\[\^?\]?(?>\\c?.|[^\]])*\]|\{[0-9]+|\(\?(?:[:#]|[-+A-Za-z]*[xX])|.", RegexOptions.Singleline)]
    private static partial Regex Tokens { get; }

    public override string ToString() => SchemaJson.Excerpt(source);

    /// <exception cref="FormatException">The pattern is unusable, or the text is too long for it.</exception>
    public bool IsMatch(string text) =>
        SyntaxError is not null ? throw new FormatException($"the pattern '{this}' cannot be matched, because {SyntaxError}")
        : statesPerCharacter * (text.Length + 1) <= MaxStates ? Regex.IsMatch(text)
        : throw new FormatException(
            $"a string of {text.Length} characters is too long for the pattern '{this}'; simplify its repeated groups");

    public bool IsMatch(string text, WorkBudget budget)
    {
        while (true)
        {
            budget.Check();
            try
            {
                return IsMatch(text);
            }
            catch (RegexMatchTimeoutException)
            {
                // The timeout counts elapsed time, so machine load can cause it. The budget decides when to give up.
            }
        }
    }

    /// <summary>Returns the states that one iteration of every repeated group saves.</summary>
    private static double Weigh(string pattern)
    {
        var enclosing = new Stack<double>();
        var (total, previous, repeated) = (0.0, 0.0, 0.0);
        foreach (var match in Tokens.EnumerateMatches(pattern))
        {
            var token = pattern.AsSpan(match.Index, match.Length);
            var operand = 0.0;
            switch (token)
            {
                case "(" or "(?:":
                    enclosing.Push(total);
                    total = token is "(" ? StatesPerCapture : 1;
                    break;
                case ")":
                    operand = total;
                    total += enclosing.TryPop(out var before) ? before : 0;
                    break;
                case ['(', ..]:
                    throw new ArgumentException("comments and the x flag are not ECMAScript syntax");
                case "*" or "+" or ['{', _, ..]:
                    var minimum = token.Length > 1 ? double.Parse(token[1..], CultureInfo.InvariantCulture) : 1;
                    total += 1 + (previous * Math.Clamp(minimum - 1, 0, MaxMandatoryStates));
                    repeated += previous;
                    break;
                case "?" or "|":
                    total++;
                    break;
                case "^" or "$" or ">" or "'" or [.., >= '0' and <= '9'] or ['\\', 'b' or 'B' or 'A' or 'G' or 'z' or 'Z']:
                    // An anchor, or possibly the end of a backreference. Both can repeat without consuming text.
                    operand = 1;
                    break;
            }

            previous = total <= MaxMandatoryStates ? operand : throw new ArgumentException("it requires too many repetitions of a group");
        }

        return repeated;
    }
}
