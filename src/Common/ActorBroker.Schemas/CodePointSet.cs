using System.Globalization;
using System.Text;

namespace ActorBroker.Schemas;

/// <summary>An immutable set of Unicode code points, which prints as a .NET regular expression.</summary>
internal sealed class CodePointSet
{
    public const int MaxCodePoint = 0x10FFFF;

    private const int FirstSupplementary = 0x10000;

    /// <summary>Inclusive, ascending and not adjacent.</summary>
    private readonly List<(int First, int Last)> ranges = [];

    public CodePointSet(params IEnumerable<(int First, int Last)> members)
    {
        foreach (var (first, last) in members.Order())
        {
            if (ranges is [.., var previous] && first <= previous.Last + 1)
            {
                ranges[^1] = (previous.First, Math.Max(previous.Last, last));
            }
            else
            {
                ranges.Add((first, last));
            }
        }
    }

    /// <summary>Gets the only member, or null if the set has any other size.</summary>
    public int? Only => ranges is [var (first, last)] && first == last ? first : null;

    /// <summary>Gets whether any member needs two UTF-16 code units.</summary>
    public bool HasPairs => ranges is [.., (_, >= FirstSupplementary)];

    public bool HasAllPairs => ranges is [.., (<= FirstSupplementary, MaxCodePoint)];

    /// <summary>Parses hexadecimal code points and ranges, such as <c>30-39 5F</c>.</summary>
    public static CodePointSet Parse(string text) => new(text.Split(' ').Select(static range => range.Split('-'))
        .Select(static ends => (Convert.ToInt32(ends[0], 16), Convert.ToInt32(ends[^1], 16))));

    public static CodePointSet Union(params IEnumerable<CodePointSet> sets) => new(sets.SelectMany(static set => set.ranges));

    public CodePointSet Complement() => new(ranges.Select(static range => range.Last + 1).Prepend(0)
        .Zip(ranges.Select(static range => range.First - 1).Append(MaxCodePoint)).Where(static gap => gap.First <= gap.Second));

    /// <summary>Returns a class of UTF-16 code units. It matches each half of a surrogate pair if the set has all pairs.</summary>
    public string ToUnitClass() => Class(HasAllPairs ? [.. Within(0, 0xD7FF), (0xD800, 0xDFFF), .. Within(0xE000, 0xFFFF)] : Units());

    /// <summary>Returns an atom that matches one member, whether it is a code unit or a surrogate pair.</summary>
    public string ToAtom()
    {
        var pairs = from range in Within(FirstSupplementary, MaxCodePoint)
                    let first = range.First - FirstSupplementary
                    let last = range.Last - FirstSupplementary
                    from block in Enumerable.Range(first >> 10, (last >> 10) - (first >> 10) + 1)
                    select (High: 0xD800 + block, Low: (LowOf(Math.Max(first, block << 10)), LowOf(Math.Min(last, (block << 10) + 0x3FF))));
        var branches = pairs.GroupBy(static pair => pair.High, static pair => pair.Low)
            .GroupBy(Class, static lows => (lows.Key, lows.Key), static (lows, highs) => Class(new CodePointSet(highs).ranges) + lows);
        return HasPairs ? $"(?>{Class(Units())}|{string.Join('|', branches)})" : Class(Units());

        static int LowOf(int offset) => 0xDC00 + (offset & 0x3FF);
    }

    private static string Class(IEnumerable<(int First, int Last)> units)
    {
        var text = new StringBuilder();
        foreach (var (first, last) in units)
        {
            text.Append(CultureInfo.InvariantCulture, $"\\u{first:X4}-\\u{last:X4}");
        }

        return text.Length == 0 ? @"[^\u0000-\uFFFF]" : $"[{text}]";
    }

    private IEnumerable<(int First, int Last)> Units() => Within(0, 0xD7FF).Concat(Within(0xE000, 0xFFFF));

    private IEnumerable<(int First, int Last)> Within(int min, int max) => ranges.Where(range => range.Last >= min && range.First <= max)
        .Select(range => (Math.Max(range.First, min), Math.Min(range.Last, max)));
}
