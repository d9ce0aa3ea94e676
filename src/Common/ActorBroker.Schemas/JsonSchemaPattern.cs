using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorBroker.Schemas;

/// <summary>A regular expression from an untrusted schema.</summary>
internal sealed partial class JsonSchemaPattern
{
    private const int MaxLength = 4_096;
    private const int MaxMandatorySteps = 100_000;

    private readonly Regex regex;

    /// <exception cref="ArgumentException">The pattern is invalid or exceeds a limit.</exception>
    public JsonSchemaPattern(string text)
    {
        CheckRepetitions(text.Length <= MaxLength ? text : throw new ArgumentException($"it exceeds {MaxLength} characters"));
        regex = new Regex(text, RegexOptions.ECMAScript, TimeSpan.FromMilliseconds(100));
    }

    [GeneratedRegex(@"\\c?.|\[\^?\]?(?>\\c?.|[^\]])*\]|\{[0-9]+|\(\?(?:#|[-+A-Za-z]*[xX])|.", RegexOptions.Singleline)]
    private static partial Regex Tokens { get; }

    public bool IsMatch(string name, WorkBudget budget)
    {
        while (true)
        {
            budget.Check();
            try
            {
                return regex.IsMatch(name);
            }
            catch (RegexMatchTimeoutException)
            {
                // The timeout counts elapsed time, so machine load can cause it. The budget decides when to give up.
            }
        }
    }

    /// <summary>The engine checks its timeout when it backtracks, but not while it repeats an empty match a mandatory number of times.</summary>
    private static void CheckRepetitions(string pattern)
    {
        var enclosing = new Stack<double>();
        var (total, last) = (0.0, 0.0);
        foreach (var match in Tokens.EnumerateMatches(pattern))
        {
            switch (pattern.AsSpan(match.Index, match.Length))
            {
                case "(":
                    enclosing.Push(total);
                    (total, last) = (1, 0);
                    break;
                case ")" when enclosing.TryPop(out var before):
                    (total, last) = (before + total, total);
                    break;
                case ['(', ..]:
                    throw new ArgumentException("comments and the x flag are not ECMAScript syntax");
                case ['{', .. { Length: > 0 } count]:
                    total += last * Math.Clamp(double.Parse(count, CultureInfo.InvariantCulture) - 1, 0, MaxMandatorySteps);
                    break;
                default:
                    (total, last) = (total + 1, 1);
                    break;
            }

            if (total > MaxMandatorySteps)
            {
                throw new ArgumentException($"it requires more than {MaxMandatorySteps} repetitions");
            }
        }
    }
}
