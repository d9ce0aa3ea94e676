using System.Text.RegularExpressions;
using ActorBroker.Coordination.Subscriptions;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>
/// A regular expression for names of topics, in the syntax of RE2 as clients know it from Kafka. A name is matched as a whole, in time that grows with its length alone, whoever wrote the expression.
/// </summary>
public sealed class TopicExpression
{
    /// <summary>In characters.</summary>
    public const int MaxLength = 16 * 1024;

    private readonly Regex regex;

    private TopicExpression(Regex regex) => this.regex = regex;

    /// <param name="problem">What is wrong with it; null for nothing.</param>
    /// <returns>Null when it is not valid, or too large.</returns>
    public static TopicExpression? Parse(string text, out string? problem)
    {
        if (text.Length > MaxLength)
        {
            problem = $"it has more than {MaxLength} characters";
            return null;
        }

        try
        {
            problem = null;
            return new TopicExpression(new Regex(PatternTranslator.Translate(text), RegexOptions.NonBacktracking | RegexOptions.CultureInvariant));
        }
        catch (PatternException error)
        {
            problem = error.Message;
        }
        catch (NotSupportedException)
        {
            problem = PatternTranslator.TooLarge; // by the engine's measure
        }

        return null;
    }

    /// <summary>Whether the whole name matches.</summary>
    public bool Matches(string topic) => regex.IsMatch(topic);
}
