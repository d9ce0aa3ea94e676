using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Client;

namespace ActorBroker.WebConsole.Messages.Filters;

/// <summary>Whether a text has a place that a regular expression describes; in time that is linear in the text.</summary>
internal sealed class PatternCondition : Condition
{
    /// <summary>The longest expression, in characters.</summary>
    private const int MaxPatternLength = 1_000;

    /// <summary>How many single characters an expression may stand for when its counts are written out, as 30 for <c>(ab){5}\d{20}</c>: its states are kept in memory.</summary>
    private const long MaxPatternSize = 2_000;

    /// <summary>What is searched of a text, in bytes.</summary>
    private const int MaxTextBytes = 1024 * 1024;

    private readonly Operand operand;
    private readonly Regex pattern;

    /// <exception cref="FilterException">The expression is wrong, too large, or needs to look back.</exception>
    public PatternCondition(Operand operand, string pattern, int position)
    {
        this.operand = operand;
        if (pattern.Length > MaxPatternLength || Size(pattern) > MaxPatternSize)
        {
            throw new FilterException("the regular expression is too large", position);
        }

        try
        {
            this.pattern = new Regex(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (RegexParseException problem)
        {
            throw new FilterException($"invalid regular expression at character {problem.Offset}: {problem.Error}", position);
        }
        catch (NotSupportedException)
        {
            throw new FilterException("backreferences, lookahead, lookbehind and atomic groups are not supported", position);
        }
    }

    public override bool Holds(FilterInput record)
    {
        var value = operand.Read(record);
        if (value.Kind == FilterKind.Absent)
        {
            return false;
        }

        var text = value.Text[..Math.Min(value.Text.Length, MaxTextBytes)];
        var characters = ArrayPool<char>.Shared.Rent(Encoding.UTF8.GetMaxCharCount(text.Length));
        try
        {
            var decoded = characters.AsSpan(0, Encoding.UTF8.GetChars(text, characters));
            return pattern.IsMatch(decoded) || (RecordJson.MayHaveEscapes(text) && pattern.IsMatch(TextSearch.Unescape(decoded)));
        }
        finally
        {
            ArrayPool<char>.Shared.Return(characters);
        }
    }

    /// <summary>At least as much as the expression stands for. Wrong ones are measured somehow: <see cref="Regex"/> refuses them.</summary>
    private static long Size(string pattern)
    {
        var outer = new Stack<long>();
        long sum = 0, last = 0;
        for (var i = 0; i < pattern.Length; i++)
        {
            switch (pattern[i])
            {
                case '(':
                    outer.Push(sum + last);
                    (sum, last) = (0, 0);
                    break;
                case ')':
                    last = Math.Max(1, sum + last);
                    sum = outer.TryPop(out var before) ? before : 0;
                    break;
                case '{' when Count(pattern, i, out var end) is var count && end > i:
                    last = Math.Min(last * Math.Max(1, count), int.MaxValue);
                    i = end;
                    break;
                case '[':
                    (sum, last) = (sum + last, 1);
                    i = EndOfClass(pattern, i);
                    break;
                case '\\':
                    (sum, last) = (sum + last, 1);
                    i++;
                    break;
                case '*' or '+' or '?':
                    break;
                default:
                    (sum, last) = (sum + last, 1);
                    break;
            }
        }

        return sum + last + outer.Sum();
    }

    private static int EndOfClass(string pattern, int start)
    {
        for (var i = start + 1; i < pattern.Length; i++)
        {
            if (pattern[i] == '\\')
            {
                i++;
            }
            else if (pattern[i] == ']' && i > start + 1 && !(i == start + 2 && pattern[start + 1] == '^'))
            {
                return i;
            }
        }

        return pattern.Length;
    }

    /// <summary>The larger number of <c>{2}</c>, <c>{2,}</c> or <c>{2,5}</c>.</summary>
    /// <param name="end">Where it ends; the start when this is no count.</param>
    private static long Count(string pattern, int start, out int end)
    {
        end = pattern.IndexOf('}', start);
        long largest = 0;
        if (end > start + 1)
        {
            foreach (var part in pattern[(start + 1)..end].Split(','))
            {
                if (part.Length > 0 && !long.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out largest))
                {
                    end = start;
                    return 1;
                }
            }

            return Math.Min(largest, int.MaxValue);
        }

        end = start;
        return 1;
    }
}
