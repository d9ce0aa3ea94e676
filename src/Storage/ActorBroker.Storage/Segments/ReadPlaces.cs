using ActorBroker.Model;

namespace ActorBroker.Storage.Segments;

/// <summary>Where the last few reads of a segment ended: who reads on begins there, and need not look for it in the index. Kept only for segments that are read, and forgotten with
/// their objects, which every truncation and compaction replaces. Any thread; a place that was overwritten by that of another reader is looked for again.</summary>
internal sealed class ReadPlaces
{
    /// <summary>Readers of one segment that go on at the same time without being in each other's way; a power of two.</summary>
    private const int Count = 16;

    /// <summary>Relative offset and position of a batch in one number, so that they are written together. None is told as the beginning of the segment.</summary>
    private long[]? places;

    /// <summary>Notes that the batch with the offset, relative to the segment's, begins at the position.</summary>
    public void Add(long relativeOffset, int position)
    {
        if (relativeOffset is > 0 and <= int.MaxValue)
        {
            var places = Volatile.Read(ref this.places) ?? Make();
            Volatile.Write(ref places[SlotOf(relativeOffset)], (relativeOffset << 32) | (uint)position);
        }
    }

    /// <summary>Where a batch with the offset began. Its bytes may have been repaired since: look at the header.</summary>
    public bool TryFind(long relativeOffset, out int position)
    {
        position = 0;
        if (relativeOffset <= 0 || Volatile.Read(ref places) is not { } known)
        {
            return false;
        }

        var place = Volatile.Read(ref known[SlotOf(relativeOffset)]);
        position = (int)place;
        return place >> 32 == relativeOffset;
    }

    private long[] Make()
    {
        var empty = new long[Count];
        return Interlocked.CompareExchange(ref places, empty, null) ?? empty;
    }

    /// <summary>Batches of one size have offsets at the same distance: multiplied, they spread over all slots.</summary>
    private static int SlotOf(long relativeOffset) => (int)(((uint)relativeOffset * 2654435769u) >> 28);
}
