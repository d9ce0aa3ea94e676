using System.Globalization;
using System.Text;

namespace ActorBroker.Connectors.Datagen.Generators;

/// <summary>A part of a regular expression, which writes random matches. Lengths are in UTF-16 code units, as in Java.</summary>
internal abstract class PatternNode(long minLength, long maxLength)
{
    /// <summary>Stands for any length or count that no record can reach. The product of two such numbers fits in a long.</summary>
    public const long Unbounded = int.MaxValue;

    public long MinLength { get; } = Math.Min(minLength, Unbounded);

    public long MaxLength { get; } = Math.Min(maxLength, Unbounded);

    /// <summary>Appends a match, if possible one with a length from <paramref name="min"/> to <paramref name="max"/>.</summary>
    public void Write(StringBuilder text, GenerationState state, long min, long max)
    {
        state.CountStep();
        state.CheckSize(text.Length);
        Append(text, state, Math.Max(min, 0), max > Unbounded / 2 ? Unbounded : max);
    }

    protected abstract void Append(StringBuilder text, GenerationState state, long min, long max);
}

/// <summary>One character of a set.</summary>
/// <param name="ranges">Code points, with both ends included.</param>
internal sealed class PatternCharacter(IReadOnlyList<(int First, int Last)> ranges) : PatternNode(
    ranges.All(static range => range.First > char.MaxValue) ? 2 : 1, ranges.Any(static range => range.Last > char.MaxValue) ? 2 : 1)
{
    private readonly long[] ends = RunningTotals(ranges);

    protected override void Append(StringBuilder text, GenerationState state, long min, long max)
    {
        var index = state.Random.Next(0, ends[^1]);
        var found = Array.BinarySearch(ends, index);
        var range = found < 0 ? ~found : found + 1;
        var character = Rune.TryCreate((int)(ranges[range].Last + 1 - (ends[range] - index)), out var rune) ? rune : Rune.ReplacementChar;
        Span<char> units = stackalloc char[2];
        text.Append(units[..character.EncodeToUtf16(units)]);
    }

    private static long[] RunningTotals(IReadOnlyList<(int First, int Last)> ranges)
    {
        var total = 0L;
        return [.. ranges.Select(range => total += range.Last - range.First + 1)];
    }
}

/// <summary>A number of an interval such as <c>&lt;1-12&gt;</c>, padded with zeros to a width.</summary>
internal sealed class PatternNumber(int first, int last, int width)
    : PatternNode(Math.Max(width, $"{first}".Length), Math.Max(width, $"{last}".Length))
{
    protected override void Append(StringBuilder text, GenerationState state, long min, long max) =>
        text.Append(state.Random.Next(first, last + 1L).ToString(CultureInfo.InvariantCulture).PadLeft(width, '0'));
}

internal sealed class PatternSequence(List<PatternNode> parts)
    : PatternNode(parts.Sum(static part => part.MinLength), parts.Sum(static part => part.MaxLength))
{
    private readonly long totalMin = parts.Sum(static part => part.MinLength);
    private readonly long totalMax = parts.Sum(static part => part.MaxLength);

    protected override void Append(StringBuilder text, GenerationState state, long min, long max)
    {
        var (start, restMin, restMax) = (text.Length, totalMin, totalMax);
        foreach (var part in parts)
        {
            (restMin, restMax) = (restMin - part.MinLength, restMax - part.MaxLength);
            part.Write(text, state, min - (text.Length - start) - restMax, max - (text.Length - start) - restMin);
        }
    }
}

internal sealed class PatternChoice(List<PatternNode> branches)
    : PatternNode(branches.Min(static branch => branch.MinLength), branches.Max(static branch => branch.MaxLength))
{
    protected override void Append(StringBuilder text, GenerationState state, long min, long max)
    {
        var index = state.Random.Next(branches.Count);
        for (var tried = 0; tried < branches.Count && (branches[index].MinLength > max || branches[index].MaxLength < min); tried++)
        {
            state.CountStep();
            index = (index + 1) % branches.Count;
        }

        branches[index].Write(text, state, min, max);
    }
}

internal sealed class PatternRepetition(PatternNode item, long minCount, long maxCount)
    : PatternNode(item.MinLength * minCount, item.MaxLength * maxCount)
{
    /// <summary>How far a repetition without any upper bound may exceed its minimum.</summary>
    private const int OpenEndedCount = 8;

    protected override void Append(StringBuilder text, GenerationState state, long min, long max)
    {
        var fewest = Math.Clamp(item.MaxLength == 0 ? 0 : (min + item.MaxLength - 1) / item.MaxLength, minCount, maxCount);
        var most = Math.Clamp(max == Unbounded ? maxCount : max / Math.Max(item.MinLength, 1), fewest, maxCount);
        var start = text.Length;
        for (var rest = state.Random.Next(fewest, (most == Unbounded ? fewest + OpenEndedCount : most) + 1) - 1; rest >= 0; rest--)
        {
            var written = text.Length - start;
            item.Write(text, state, min - written - (rest * item.MaxLength), max - written - (rest * item.MinLength));
        }
    }
}
