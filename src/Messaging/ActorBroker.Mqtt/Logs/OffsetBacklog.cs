using ActorBroker.Model.Options;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Logs;

/// <summary>Offsets from the first up to the end, which is excluded.</summary>
/// <param name="Count">How many of them are waiting messages, at most; 0 if that is unknown.</param>
/// <param name="Bytes">The size of those messages, unless they are uncopied.</param>
/// <param name="IsUncopied">Whether they are beyond mqtt.max-copied-size.</param>
/// <param name="ExpiresMs">The time by which all of them have expired; 0 if some never do.</param>
internal readonly record struct BacklogRange(
    int Stream, long First, long End, int Count, long Bytes = 0, bool IsUncopied = false, long ExpiresMs = 0);

/// <summary>Where a subscriber's waiting messages are, as a bounded number of offset ranges.</summary>
/// <remarks>A short backlog is exact. In a longer one, ranges are merged and include other records, which the reader skips.</remarks>
internal sealed class OffsetBacklog
{
    private const int MaxRanges = 128;

    /// <summary>A range expires and is counted as a whole, so merging leaves at least this many.</summary>
    private const int MinMergedRanges = 16;

    /// <summary>In the order of streams, and then of offsets.</summary>
    private readonly List<BacklogRange> ranges = [];
    private int limit = MaxRanges;

    public IReadOnlyList<BacklogRange> Ranges => ranges;

    public bool IsEmpty => ranges.Count == 0;

    /// <summary>Gets the number of messages, which is an estimate after ranges have been merged.</summary>
    public long Count { get; private set; }

    /// <summary>Gets the size of the messages that get copies, which is an estimate like their number.</summary>
    public long Bytes { get; private set; }

    /// <summary>Gets or sets the offsets from which the counts are exact; null if none are.</summary>
    public long[]? ExactFrom { get; set; }

    /// <summary>Gets the first message that the reader has found in each stream, so that its block need not stay in memory.</summary>
    public Dictionary<int, (StreamOffset At, long Stamp, StreamOffset[]? After)> Heads => field ??= [];

    /// <summary>Gets or sets the streams whose first ranges have lost records. A merged range shows only at its end how many.</summary>
    public HashSet<int>? Damaged { get; set; }

    public bool IsFull(MqttOptions options) => Count >= options.MaxQueuedMessages;

    /// <summary>Returns a stream's first offset; null if it has none.</summary>
    public long? FirstOf(int stream) => FirstFrom(stream) is { } range && range.Stream == stream ? range.First : null;

    /// <summary>Returns the end of a stream's last range; 0 if it has none.</summary>
    public long EndOf(int stream) => LastOf(stream)?.End ?? 0;

    /// <summary>Returns the end of a stream's last range that gets copies; 0 if it has none.</summary>
    public long CopiedEndOf(int stream) => LastOf(stream) is { IsUncopied: true }
        ? ranges.FindLast(range => range.Stream == stream && !range.IsUncopied).End
        : EndOf(stream);

    public bool StartsBefore(long[] offsets) => !IsEmpty && offsets.Index().Any(one => FirstOf(one.Index) < one.Item);

    public bool NeedsCopy(StreamOffset position) => IndexOf(position.Stream, position.Offset) is var index && index < ranges.Count
        && ranges[index].Stream == position.Stream && ranges[index].First <= position.Offset && !ranges[index].IsUncopied;

    public void Add(StreamOffset position, int bytes = 0, long maxCopiedBytes = long.MaxValue, long expiresMs = 0)
    {
        // Copying resumes only at half the limit, because the two kinds of ranges cannot be merged.
        var isUncopied = Bytes >= maxCopiedBytes || (Bytes >= maxCopiedBytes / 2 && LastOf(position.Stream) is { IsUncopied: true });
        Add(new BacklogRange(position.Stream, position.Offset, position.Offset + 1, 1, isUncopied ? 0 : bytes, isUncopied, expiresMs));
    }

    /// <summary>Adds the part of a range that follows its stream's last range, so that a replay adds nothing twice.</summary>
    public void Add(BacklogRange range)
    {
        var index = IndexOf(range.Stream + 1);
        var last = index > 0 && ranges[index - 1].Stream == range.Stream ? ranges[index - 1] : default(BacklogRange?);
        if (range.End <= Math.Max(range.First, last?.End ?? 0))
        {
            return;
        }

        Count += range.Count;
        Bytes += range.Bytes;
        range = range.Count == 0 && last is { IsUncopied: true } ? range with { IsUncopied = true } : range;
        if (range.First <= last?.End && range.IsUncopied == last.Value.IsUncopied && range.ExpiresMs == last.Value.ExpiresMs)
        {
            ranges[index - 1] = Merge(last.Value, range);
            return;
        }

        ranges.Insert(index, range);
        if (ranges.Count > limit)
        {
            Coarsen();
        }
    }

    /// <summary>Returns whether the stream's last range ends after a position.</summary>
    public bool Reaches(StreamOffset position) => position.Offset < EndOf(position.Stream);

    /// <summary>Returns the first range of a stream, or of the next one that has any; null at the end.</summary>
    public BacklogRange? FirstFrom(int stream) => IndexOf(stream) is var index && index < ranges.Count ? ranges[index] : null;

    /// <summary>Removes a message, and everything before it in its stream.</summary>
    /// <returns>The number of messages that were expected before it, but not found.</returns>
    public long Take(StreamOffset position, int bytes = 0) => Math.Max(0, TrimBelow(position.Stream, position.Offset + 1, bytes) - 1);

    /// <summary>Removes a stream's offsets below the given one, and returns by how much that lowers <see cref="Count"/>.</summary>
    /// <param name="takenBytes">The size of the one message that is known to be among them; null if none is.</param>
    public long TrimBelow(int stream, long offset, int? takenBytes = null)
    {
        var (first, before) = (IndexOf(stream), Count);
        var index = first;
        for (; index < ranges.Count && ranges[index] is var range && range.Stream == stream && range.First < offset; index++)
        {
            var count = (int)Math.Max(0, Math.Min(range.Count - (takenBytes is null ? 0 : 1), range.End - offset));
            var bytes = count == 0 ? 0 : Math.Max(0, range.Bytes - (takenBytes ?? range.Bytes / range.Count * (range.Count - count)));
            Count -= range.Count - count;
            Bytes -= range.Bytes - bytes;
            if (range.End > offset)
            {
                ranges[index] = range with { First = offset, Count = count, Bytes = bytes };
                break;
            }
        }

        ranges.RemoveRange(first, index - first);
        return before - Count;
    }

    /// <summary>Returns one range for each stream, with the number of its messages below the given ends.</summary>
    public BacklogRange[] Summarize(long[] ends) =>
    [
        .. ranges.GroupBy(static range => range.Stream).Select(same => same.Aggregate(Merge))
            .Select(all => new BacklogRange(all.Stream, all.First, ends.ElementAtOrDefault(all.Stream), all.Count)),
    ];

    /// <summary>Lowers the count of a stream's first range, which trimming can only estimate, by the reader's summary.</summary>
    public void Reconcile(BacklogRange remaining)
    {
        var first = IndexOf(remaining.Stream);
        var excess = -(long)remaining.Count;
        for (var index = first; index < ranges.Count && ranges[index].Stream == remaining.Stream; index++)
        {
            excess += Math.Max(0, ranges[index].Count - Math.Max(0, ranges[index].End - remaining.End));
        }

        if (excess > 0 && ranges[first] is { Count: > 1 } range)
        {
            var count = (int)Math.Min(excess, range.Count - 1);
            var bytes = range.Bytes / range.Count * count;
            ranges[first] = range with { Count = range.Count - count, Bytes = range.Bytes - bytes };
            Count -= count;
            Bytes -= bytes;
        }
    }

    /// <summary>Removes the ranges whose messages have all expired, and returns the number of those.</summary>
    public long RemoveExpired(long nowMs)
    {
        var before = Count;
        if (ranges.RemoveAll(range => range.ExpiresMs > 0 && range.ExpiresMs <= nowMs) > 0)
        {
            Count = ranges.Sum(static range => (long)range.Count);
            Bytes = ranges.Sum(static range => range.Bytes);
        }

        return before - Count;
    }

    private static BacklogRange Merge(BacklogRange first, BacklogRange second) => first with
    {
        End = second.End,
        Count = (int)Math.Min(int.MaxValue, (long)first.Count + second.Count),
        Bytes = first.Bytes + second.Bytes,
        ExpiresMs = first.ExpiresMs == 0 || second.ExpiresMs == 0 ? 0 : Math.Max(first.ExpiresMs, second.ExpiresMs),
    };

    private BacklogRange? LastOf(int stream) =>
        IndexOf(stream + 1) is > 0 and var index && ranges[index - 1].Stream == stream ? ranges[index - 1] : null;

    /// <summary>Returns the index of the first range that ends after a position.</summary>
    private int IndexOf(int stream, long offset = -1)
    {
        var (low, high) = (0, ranges.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            var isBefore = ranges[middle].Stream < stream || (ranges[middle].Stream == stream && ranges[middle].End <= offset);
            (low, high) = isBefore ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Closes the smaller half of the gaps.</summary>
    private void Coarsen()
    {
        var gaps = ranges.Zip(ranges.Skip(1)).Where(static pair => pair.First.Stream == pair.Second.Stream)
            .Select(static pair => pair.Second.First - pair.First.End).Order().ToList();
        var (median, kept) = (gaps is [] ? 0 : gaps[gaps.Count / 2], 0);
        for (var index = 1; index < ranges.Count; index++)
        {
            var (last, next) = (ranges[kept], ranges[index]);
            if (last.Stream == next.Stream && last.IsUncopied == next.IsUncopied && next.First - last.End <= median
                && (long)last.Count + next.Count <= Count / MinMergedRanges)
            {
                ranges[kept] = Merge(last, next);
            }
            else
            {
                ranges[++kept] = next;
            }
        }

        ranges.RemoveRange(kept + 1, ranges.Count - kept - 1);
        limit = Math.Max(MaxRanges, ranges.Count + (MaxRanges / 2));
    }
}
