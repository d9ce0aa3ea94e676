namespace ActorBroker.Queues.Bus;

/// <summary>The ids of an entity's latest records. The log keeps those records, so that the next leader knows them too.</summary>
internal sealed class RecentIds
{
    private readonly Dictionary<Guid, (long Offset, long AtMs)> latest = [];
    private readonly Queue<(Guid Id, long Offset, long AtMs)> order = [];

    public int Count => order.Count;

    public long OldestOffset => order.TryPeek(out var oldest) ? oldest.Offset : long.MaxValue;

    /// <summary>Returns the offset of the record with an id, if it was written after a time.</summary>
    public long? Find(Guid id, long afterMs = long.MinValue) =>
        latest.TryGetValue(id, out var found) && found.AtMs > afterMs ? found.Offset : null;

    public void Add(Guid id, long offset, long atMs)
    {
        latest[id] = (offset, atMs);
        order.Enqueue((id, offset, atMs));
    }

    /// <summary>Forgets the ids that are below an offset, or not after a time.</summary>
    public void Forget(long belowOffset, long untilMs)
    {
        while (order.TryPeek(out var oldest) && (oldest.Offset < belowOffset || oldest.AtMs <= untilMs))
        {
            order.Dequeue();
            _ = latest[oldest.Id].Offset == oldest.Offset && latest.Remove(oldest.Id);
        }
    }

    public void TrimExcess()
    {
        latest.TrimExcess();
        order.TrimExcess();
    }
}
