using System.Collections.Concurrent;
using System.Text.RegularExpressions;

namespace ActorBroker.Model.Patterns;

/// <summary>An immutable set of UTF-16 code units, stored as sorted, disjoint ranges.</summary>
internal sealed class CharRanges
{
    private static readonly ConcurrentDictionary<string, CharRanges> UnicodeClasses = new();

    private readonly List<(int First, int Last)> ranges = [];

    private CharRanges(IEnumerable<(int First, int Last)> unsorted)
    {
        foreach (var range in unsorted.Where(static range => range.First <= range.Last).Order())
        {
            if (ranges.Count > 0 && range.First <= ranges[^1].Last + 1)
            {
                ranges[^1] = (ranges[^1].First, Math.Max(ranges[^1].Last, range.Last));
            }
            else
            {
                ranges.Add(range);
            }
        }
    }

    public int RangeCount => ranges.Count;

    /// <summary>Creates a set from pairs of first and last characters, such as <c>azAZ</c>.</summary>
    public static CharRanges Of(string pairs) => new(pairs.Chunk(2).Select(static pair => ((int)pair[0], (int)pair[1])));

    /// <summary>Returns the characters that a .NET class such as <c>\p{Lu}</c> matches.</summary>
    /// <exception cref="ArgumentException">.NET does not know the class.</exception>
    public static CharRanges OfUnicodeClass(string pattern) => UnicodeClasses.GetOrAdd(pattern, static pattern =>
    {
        var runs = new Regex(pattern + "+");
        var all = new string([.. Enumerable.Range(0, char.MaxValue + 1).Select(static code => (char)code)]);
        return new CharRanges(runs.Matches(all).Select(static run => (run.Index, run.Index + run.Length - 1)));
    });

    public static CharRanges Union(IEnumerable<CharRanges> sets) => new(sets.SelectMany(static set => set.ranges));

    public CharRanges Complement() => new(
        ranges.Select(static range => range.Last + 1).Prepend(0).Zip(ranges.Select(static range => range.First - 1).Append(char.MaxValue)));

    public CharRanges Intersect(CharRanges other) => Union([Complement(), other.Complement()]).Complement();

    /// <summary>Adds the other case of each ASCII letter.</summary>
    public CharRanges FoldAsciiCase() =>
        new(ranges.Concat(Intersect(Of("AZaz")).ranges.Select(static range => (range.First ^ 0x20, range.Last ^ 0x20))));

    /// <summary>Returns the set as a .NET character class.</summary>
    /// <param name="negated">Whether to write the class as the negation of its complement.</param>
    public string ToPattern(bool negated = false)
    {
        var listed = (negated ? Complement() : this).ranges;
        return listed.Count == 0
            ? ToPattern(!negated)
            : $"[{(negated ? "^" : "")}{string.Concat(listed.Select(static range => $@"\u{range.First:X4}-\u{range.Last:X4}"))}]";
    }
}
