using ActorBroker.Queues.Paging;

namespace ActorBroker.Queues.Bus;

/// <summary>The ids of an entity's latest records. The log keeps those records, so that the next leader knows them too.</summary>
internal sealed class RecentIds(PageSpace pages)
{
    private readonly PagedMap<Sighting> latest = new(pages);
    private readonly PagedMap<TimedId> byOffset = new(pages);
    private long newestMs = long.MinValue;

    public long OldestOffset => byOffset.First?.Key.High ?? long.MaxValue;

    /// <summary>Returns the offset of the record with an id, if it was written after a time.</summary>
    public long? Find(PageKey id, long afterMs = long.MinValue) =>
        latest.Find(id) is { } found && found.AtMs > afterMs ? found.Offset : null;

    /// <summary>Adds a record's id. Records can be added in any order.</summary>
    public void Add(PageKey id, long offset, long atMs)
    {
        if (latest.Find(id) is { } known)
        {
            if (known.Offset > offset)
            {
                return;
            }

            byOffset.Remove(new(known.Offset));
        }

        latest.Set(id, new(offset, atMs));
        byOffset.Set(new(offset), new(id, atMs));
        newestMs = Math.Max(newestMs, atMs);
    }

    /// <summary>Forgets the ids that are below an offset, or not after a time. Returns false if it has stopped at the count.</summary>
    public bool Forget(long belowOffset, long untilMs, int maxCount)
    {
        if (newestMs <= untilMs)
        {
            latest.Clear();
            byOffset.Clear();
        }

        for (; maxCount > 0 && byOffset.First is var (key, oldest) && (key.High < belowOffset || oldest.AtMs <= untilMs); maxCount--)
        {
            byOffset.Remove(key);
            latest.Remove(oldest.Id);
        }

        return maxCount > 0;
    }

    private readonly record struct Sighting(long Offset, long AtMs);

    private readonly record struct TimedId(PageKey Id, long AtMs);
}
