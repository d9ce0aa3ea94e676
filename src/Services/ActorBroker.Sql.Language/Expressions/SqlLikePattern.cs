using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>A pattern of LIKE. Matching is case-sensitive, and an underscore matches one Unicode code point.</summary>
internal sealed class SqlLikePattern
{
    private const int AnyCharacter = -1;
    private const int AnyText = -2;
    private const int End = -3;
    private const int StepsPerTimeCheck = 1 << 16;

    private readonly int[] symbols;

    private SqlLikePattern(string pattern, char? escape)
    {
        List<int> parsed = [];
        for (var i = 0; i < pattern.Length; i++)
        {
            parsed.Add(pattern[i] switch
            {
                var symbol when symbol == escape && i + 1 < pattern.Length => pattern[++i],
                '%' => AnyText,
                '_' => AnyCharacter,
                var symbol => symbol,
            });
        }

        symbols = [.. parsed, End];
    }

    public static SqlOperand Bind(SqlLike node, SqlOperand value, SqlOperand pattern, SqlLimits limits)
    {
        var constant = pattern.Value is string known ? new SqlLikePattern(known, node.Escape) : null;
        return value.WidenTo(SqlType.String).Combine(pattern.WidenTo(SqlType.String), node, SqlType.Boolean, (text, source) =>
            SqlValues.Box((constant ?? new((string)source, node.Escape)).Matches((string)text, limits, node.Span) != node.Negated));
    }

    // Only the last % needs to be retried, so the worst case is the product of the two lengths.
    private bool Matches(string text, SqlLimits limits, SqlSpan span)
    {
        int position = 0, next = 0, retryPosition = 0, retrySymbol = -1;
        long? started = null;
        for (var steps = 1; ; steps++)
        {
            if (steps % StepsPerTimeCheck == 0)
            {
                var elapsed = limits.Time.GetElapsedTime(started ??= limits.Time.GetTimestamp());
                limits.RegexTime.Check((long)elapsed.TotalMilliseconds, "The LIKE pattern", span);
            }

            var symbol = symbols[next++];
            if (symbol == AnyText)
            {
                (retrySymbol, retryPosition) = (next, position);
            }
            else if (position == text.Length || (symbol == End && retrySymbol == next - 1))
            {
                return symbol == End;
            }
            else if (symbol == AnyCharacter || symbol == text[position])
            {
                position += symbol == AnyCharacter && char.IsSurrogatePair(text, position) ? 2 : 1;
            }
            else if (retrySymbol >= 0)
            {
                (next, position) = (retrySymbol, ++retryPosition);
            }
            else
            {
                return false;
            }
        }
    }
}
