namespace ActorBroker.Queues.Filters;

/// <summary>A pattern of LIKE. It tracks all possible positions as bits (shift-and), so matching never backtracks.</summary>
internal sealed class LikePattern
{
    private const int MaxLength = 1024;

    /// <summary>In all masks, bit N stands for having matched the first N characters of the pattern, not counting %.</summary>
    private readonly Dictionary<char, ulong[]> literals = [];
    private readonly ulong[] wildcards;
    private readonly ulong[] loops;
    private readonly int length;

    /// <param name="escape">Its first character makes the next one literal.</param>
    /// <exception cref="RuleException">The pattern is too long.</exception>
    public LikePattern(string pattern, string escape)
    {
        if (pattern.Length > MaxLength)
        {
            throw new RuleException($"A pattern can have at most {MaxLength} characters.");
        }

        (wildcards, loops) = (new ulong[(pattern.Length / 64) + 1], new ulong[(pattern.Length / 64) + 1]);
        for (var index = 0; index < pattern.Length; index++)
        {
            var isEscaped = escape.StartsWith(pattern[index]);
            if (isEscaped && ++index == pattern.Length)
            {
                break;
            }

            var (mask, bit) = pattern[index] switch
            {
                '%' when !isEscaped => (loops, length),
                '_' when !isEscaped => (wildcards, ++length),
                var letter => (literals.GetValueOrDefault(letter) ?? (literals[letter] = new ulong[loops.Length]), ++length),
            };
            mask[bit / 64] |= 1UL << (bit % 64);
        }
    }

    public bool Matches(string text)
    {
        Span<ulong> reached = stackalloc ulong[loops.Length];
        reached[0] = 1;
        foreach (var letter in text)
        {
            var (literal, carry, any) = (literals.GetValueOrDefault(letter), 0UL, 0UL);
            for (var word = 0; word < reached.Length; word++)
            {
                // As on Azure, % does not match a line feed.
                var (before, stays) = (reached[word], letter == '\n' ? 0 : loops[word]);
                any |= reached[word] = (((before << 1) | carry) & (wildcards[word] | (literal?[word] ?? 0))) | (before & stays);
                carry = before >> 63;
            }

            if (any == 0)
            {
                return false;
            }
        }

        return (reached[length / 64] & (1UL << (length % 64))) != 0;
    }
}
