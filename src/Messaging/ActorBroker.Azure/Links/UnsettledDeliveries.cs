namespace ActorBroker.Azure.Links;

/// <summary>The deliveries that a session has sent, and that its client has not settled, by their ids.</summary>
internal sealed class UnsettledDeliveries
{
    /// <summary>The count at which the older half of the deliveries with lock tokens is forgotten.</summary>
    /// <remarks>A lock that expires, or is settled through the management node, would otherwise stay here until its link ends.</remarks>
    private const int TrimAtCount = 100_000;

    private readonly Dictionary<uint, OutgoingDelivery> deliveries = [];
    private int trimAt = TrimAtCount;

    public int Count => deliveries.Count;

    public void Add(OutgoingDelivery delivery)
    {
        deliveries[delivery.Id] = delivery;
        if (deliveries.Count >= trimAt)
        {
            RemoveAll(one => one.Link.Source!.HasLockTokens && delivery.Id - one.Id > TrimAtCount / 2);
            trimAt = Math.Max(TrimAtCount, 2 * deliveries.Count);
        }
    }

    public void Remove(OutgoingDelivery delivery) => deliveries.Remove(delivery.Id);

    public void Forget(OutgoingLink link) => RemoveAll(one => one.Link == link);

    /// <summary>Visits the deliveries of a range in order, and returns their number. The range can be far larger than that.</summary>
    public int Visit<TState>(uint first, uint last, TState state, Action<OutgoingDelivery, TState> visit)
    {
        var (span, found) = (last - first, 0);
        if (span > 2L * deliveries.Count)
        {
            var sparse = deliveries.Values.Where(one => one.Id - first <= span).OrderBy(one => one.Id - first).ToList();
            sparse.ForEach(one => visit(one, state));
            return sparse.Count;
        }

        for (var step = 0u; step <= span; step++)
        {
            if (deliveries.TryGetValue(first + step, out var delivery))
            {
                visit(delivery, state);
                found++;
            }
        }

        return found;
    }

    private void RemoveAll(Predicate<OutgoingDelivery> match)
    {
        foreach (var (id, delivery) in deliveries)
        {
            if (match(delivery))
            {
                deliveries.Remove(id);
            }
        }
    }
}
