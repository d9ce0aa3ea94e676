using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Ranges = System.Collections.Generic.List<(int First, int Last)>;

namespace ActorBroker.Connectors.Datagen.Generators;

/// <summary>
/// Parses the regular expression of a <c>regex</c> hint. The libraries for this, such as Fare, build an automaton first, which takes
/// exponential time for some short patterns and cannot be interrupted. They also cannot aim at a length.
/// </summary>
internal sealed partial class PatternParser(string pattern)
{
    private const int MaxDepth = 50;

    private int position;

    private int Next => position < pattern.Length ? pattern[position] : -1;

    /// <exception cref="FormatException">The pattern is invalid, or has an unsupported construct such as a lookahead.</exception>
    public static PatternNode Parse(string pattern)
    {
        var parser = new PatternParser(pattern);
        var root = parser.ReadChoice(0);
        return parser.Next < 0 ? root : throw parser.Error("unmatched )");
    }

    /// <summary>Returns the printable ASCII characters outside a set. All others would mostly be unassigned code points.</summary>
    private static Ranges Complement(Ranges ranges)
    {
        Ranges gaps = [];
        var next = (int)' ';
        foreach (var (first, last) in ranges.Where(static range => range.First <= '~').Append(Single('~' + 1)).Order())
        {
            if (first > next)
            {
                gaps.Add((next, first - 1));
            }

            next = Math.Max(next, last + 1);
        }

        return gaps;
    }

    private static (int First, int Last) Single(int character) => (character, character);

    private static PatternSequence Literal(string text) =>
        new([.. text.EnumerateRunes().Select(static rune => new PatternCharacter([Single(rune.Value)]))]);

    private static int NumberOf(Group digits) => int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"\G(?:[?*+]|\{(?<min>[0-9]{1,9})(?<comma>,(?<max>[0-9]{1,9})?)?\})\??")]
    private static partial Regex Quantifier();

    [GeneratedRegex(@"\G<(?<first>[0-9]{1,9})-(?<last>[0-9]{1,9})>")]
    private static partial Regex Interval();

    [GeneratedRegex(@"\G(?:\\Q(?<text>.*?)(?:\\E|\z)|""(?<text>[^""]*)"")", RegexOptions.Singleline)]
    private static partial Regex Quotation();

    [GeneratedRegex(@"\G\((?:\?:|\?<[A-Za-z][A-Za-z0-9]*>|(?!\?))")]
    private static partial Regex GroupStart();

    [GeneratedRegex(@"\G(?:u(?<hex>[0-9A-Fa-f]{4})|x(?<hex>[0-9A-Fa-f]{2}))")]
    private static partial Regex HexEscape();

    private FormatException Error(string problem) => new($"{problem} at character {position}");

    private bool Skip(char expected)
    {
        var isNext = Next == expected;
        position += isNext ? 1 : 0;
        return isNext;
    }

    private Match? Skip(Regex expected)
    {
        var match = expected.Match(pattern, position);
        position += match.Length;
        return match.Success ? match : null;
    }

    private PatternNode ReadChoice(int depth)
    {
        List<PatternNode> branches = [];
        do
        {
            List<PatternNode> parts = [];
            while (Next is not (-1 or '|' or ')'))
            {
                parts.Add(ReadRepetition(depth));
            }

            branches.Add(parts is [var part] ? part : new PatternSequence(parts));
        }
        while (Skip('|'));
        return branches is [var only] ? only : new PatternChoice(branches);
    }

    private PatternNode ReadRepetition(int depth)
    {
        var node = ReadAtom(depth);
        for (var count = 0; Skip(Quantifier()) is { Groups: var groups } quantifier; count++)
        {
            var (min, max) = quantifier.Value[0] switch
            {
                '?' => (0, 1),
                '*' => (0, PatternNode.Unbounded),
                '+' => (1, PatternNode.Unbounded),
                _ when groups["max"].Success => (NumberOf(groups["min"]), NumberOf(groups["max"])),
                _ => (NumberOf(groups["min"]), groups["comma"].Success ? PatternNode.Unbounded : NumberOf(groups["min"])),
            };
            node = min <= max && count < 3 ? new PatternRepetition(node, min, max) : throw Error("invalid repetition");
        }

        return node;
    }

    private PatternNode ReadAtom(int depth)
    {
        if (Skip(GroupStart()) is not null)
        {
            var group = depth < MaxDepth ? ReadChoice(depth + 1) : throw Error($"more than {MaxDepth} nested groups");
            return Skip(')') ? group : throw Error("missing )");
        }

        if (Skip(Interval()) is { Groups: var ends })
        {
            var (first, last) = (NumberOf(ends["first"]), NumberOf(ends["last"]));
            var width = ends["first"].Length == ends["last"].Length ? ends["last"].Length : 0;
            return new PatternNumber(Math.Min(first, last), Math.Max(first, last), width);
        }

        return Skip(Quotation()) is { } quoted ? Literal(quoted.Groups["text"].Value)
            : Skip('^') || Skip('$') ? Literal("")
            : Next == '(' ? throw Error("lookaheads, lookbehinds and flags are not supported")
            : new PatternCharacter(Skip('.') ? Complement([]) : Skip('[') ? ReadClass() : ReadCharacters());
    }

    private Ranges ReadClass()
    {
        var isNegated = Skip('^');
        Ranges ranges = [];
        do
        {
            var item = ReadCharacters();
            if (item is [var from] && from.First == from.Last && pattern.AsSpan(position) is ['-', not ']', ..] && Skip('-'))
            {
                item = ReadCharacters() is [var to] && to.First == to.Last && to.First >= from.First
                    ? [(from.First, to.First)]
                    : throw Error("invalid range");
            }

            ranges.AddRange(item);
        }
        while (!Skip(']'));
        return (isNegated ? Complement(ranges) : ranges) is [_, ..] set ? set : throw Error("the class has no printable ASCII character");
    }

    /// <summary>Reads one character, or an escape that stands for a set.</summary>
    private Ranges ReadCharacters()
    {
        if (!Skip('\\'))
        {
            return [Single(ReadCodePoint())];
        }

        if (Skip(HexEscape()) is { } hex)
        {
            return [Single(Convert.ToInt32(hex.Groups["hex"].Value, 16))];
        }

        var escaped = ReadCodePoint();
        Ranges ranges = escaped switch
        {
            'd' or 'D' => [('0', '9')],
            'w' or 'W' => [('0', '9'), ('A', 'Z'), ('a', 'z'), Single('_')],
            's' or 'S' => [Single(' ')],
            't' => [Single('\t')],
            'n' => [Single('\n')],
            'r' => [Single('\r')],
            'p' or 'P' or 'k' or (>= '1' and <= '9') => throw Error("Unicode properties and backreferences are not supported"),
            _ => [Single(escaped)],
        };
        return escaped is 'D' or 'W' or 'S' ? Complement(ranges) : ranges;
    }

    private int ReadCodePoint()
    {
        Rune.DecodeFromUtf16(Next < 0 ? throw Error("unexpected end") : pattern.AsSpan(position), out var rune, out var length);
        position += length;
        return rune.Value;
    }
}
