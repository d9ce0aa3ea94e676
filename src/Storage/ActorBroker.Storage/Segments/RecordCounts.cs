using ActorBroker.Model;

namespace ActorBroker.Storage.Segments;

/// <summary>The number of readable records in a range of offsets.</summary>
internal readonly record struct CountedSpan(Offset From, Offset End, long Records);

/// <summary>What is known about the number of readable records in a segment, so that lag rarely has to read it.</summary>
/// <remarks>Only the log's writer calls <see cref="NoteAppend"/>. The other members are thread-safe.</remarks>
internal sealed class RecordCounts
{
    private const int MaxSpans = 4096;

    private long denseFrom = -1;
    private long denseEnd = -1;

    /// <summary>Ascending and disjoint. The array is replaced, never changed.</summary>
    private CountedSpan[] spans = [];

    /// <summary>Gets the latest run of appended offsets that each have a record outside of any transaction. It can be empty.</summary>
    public (Offset From, Offset End) DenseRun
    {
        get
        {
            // In the opposite order of the writer, so that an old start is never combined with a new end.
            var end = Volatile.Read(ref denseEnd);
            return (new(Volatile.Read(ref denseFrom)), new(end));
        }
    }

    public void NoteAppend(in BatchHeader header)
    {
        if (header.IsTransactional || header.IsControl || header.RecordCount != header.LastOffsetDelta + 1)
        {
            Volatile.Write(ref denseFrom, header.NextOffset.Value);
        }
        else if (header.BaseOffset.Value != denseEnd)
        {
            Volatile.Write(ref denseFrom, header.BaseOffset.Value);
        }

        Volatile.Write(ref denseEnd, header.NextOffset.Value);
    }

    /// <summary>Returns the first counted span that ends after an offset.</summary>
    public CountedSpan? FindSpan(Offset offset)
    {
        var known = Volatile.Read(ref spans);
        var index = IndexAfter(known, offset);
        return index < known.Length ? known[index] : null;
    }

    /// <summary>Stores a span whose transactions are all decided, unless it overlaps another one.</summary>
    public void TryAdd(CountedSpan span)
    {
        var known = Volatile.Read(ref spans);
        var index = IndexAfter(known, span.From);
        if (known.Length < MaxSpans && (index == known.Length || known[index].From >= span.End))
        {
            Interlocked.CompareExchange(ref spans, [.. known.AsSpan(0, index), span, .. known.AsSpan(index)], known);
        }
    }

    private static int IndexAfter(CountedSpan[] known, Offset offset)
    {
        int low = 0, high = known.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = known[middle].End > offset ? (low, middle) : (middle + 1, high);
        }

        return low;
    }
}
