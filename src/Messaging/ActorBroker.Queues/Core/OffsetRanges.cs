using ActorBroker.Model;

namespace ActorBroker.Queues.Core;

/// <summary>A set of offsets, stored as ordered ranges that do not touch each other.</summary>
/// <param name="initial">Ranges in ascending order, including both ends.</param>
internal sealed class OffsetRanges(IEnumerable<(long First, long Last)> initial)
{
    private readonly List<(long First, long Last)> ranges = [.. initial];

    public int RangeCount => ranges.Count;

    public bool Contains(long offset) => IndexAfter(offset) is > 0 and var next && ranges[next - 1].Last >= offset;

    /// <summary>Removes the ranges that end below an offset.</summary>
    public void RemoveBelow(long offset) => ranges.RemoveRange(0, IndexAfter(offset) - (Contains(offset) ? 1 : 0));

    /// <summary>Adds an offset that is not in the set, unless that needs a range beyond a limit.</summary>
    public bool TryAdd(long offset, int maxRanges)
    {
        var next = IndexAfter(offset);
        Invariant.Check(next == 0 || ranges[next - 1].Last < offset);
        var joinsPrevious = next > 0 && ranges[next - 1].Last + 1 == offset;
        var joinsNext = next < ranges.Count && ranges[next].First - 1 == offset;
        if (joinsPrevious)
        {
            ranges[next - 1] = (ranges[next - 1].First, joinsNext ? ranges[next].Last : offset);
            ranges.RemoveRange(next, joinsNext ? 1 : 0);
        }
        else if (joinsNext)
        {
            ranges[next] = (offset, ranges[next].Last);
        }
        else if (ranges.Count < maxRanges)
        {
            ranges.Insert(next, (offset, offset));
        }
        else
        {
            return false;
        }

        return true;
    }

    /// <summary>Removes the ranges that start at or below an offset.</summary>
    public void RemoveThrough(long offset) => ranges.RemoveRange(0, IndexAfter(offset));

    private int IndexAfter(long offset) => ~ranges.BinarySearch((offset, long.MaxValue));
}
