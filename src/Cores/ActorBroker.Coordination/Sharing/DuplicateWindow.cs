using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>Remembers for a time which ids the records of a partition had, to find those that come again. Times are those of the records, so that every leader finds the same.</summary>
/// <param name="windowMs">How long an id counts after its first record.</param>
/// <param name="maxIds">Beyond this the oldest ids are forgotten.</param>
public sealed class DuplicateWindow(long windowMs, int maxIds = DuplicateWindow.DefaultMaxIds)
{
    public const int DefaultMaxIds = 100_000;

    private readonly Dictionary<UInt128, Sighting> known = [];
    private readonly Queue<(UInt128 Id, Sighting First)> inOrder = new();

    /// <summary>Ids that are remembered.</summary>
    public int Count => known.Count;

    /// <summary>Whether an earlier record had the id. The same record may be asked about again.</summary>
    /// <param name="id">So long that two ids are never the same by chance.</param>
    /// <param name="timestampMs">Of the record, milliseconds since 1970.</param>
    public bool IsDuplicate(UInt128 id, Offset offset, long timestampMs)
    {
        if (known.TryGetValue(id, out var first) && (first.Offset >= offset || timestampMs - first.TimestampMs <= windowMs))
        {
            return first.Offset < offset;
        }

        var sighting = new Sighting(offset, timestampMs);
        known[id] = sighting;
        inOrder.Enqueue((id, sighting));
        while (inOrder.TryPeek(out var oldest) && (inOrder.Count > maxIds || timestampMs - oldest.First.TimestampMs > windowMs))
        {
            inOrder.Dequeue();
            if (known.TryGetValue(oldest.Id, out var latest) && latest == oldest.First)
            {
                known.Remove(oldest.Id);
            }
        }

        return false;
    }

    private readonly record struct Sighting(Offset Offset, long TimestampMs);
}
