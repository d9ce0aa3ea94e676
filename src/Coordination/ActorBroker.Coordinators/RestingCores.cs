using System.Diagnostics.CodeAnalysis;
using ActorBroker.Coordination;

namespace ActorBroker.Coordinators;

/// <summary>The idle ids of one coordinator, with the events that they have yet to receive. Not thread-safe.</summary>
internal sealed class RestingCores<TRecord, TReply>(CoordinatorDirectory directory)
    where TRecord : class
    where TReply : class
{
    private readonly Dictionary<string, CoordinatorEvent[]> pending = [];
    private HashSet<RestingId> byId = new(RestingSet.ByName.Instance);

    /// <summary>Gets the ids that must wake up for an event.</summary>
    public IReadOnlyCollection<string> Pending => pending.Keys;

    /// <summary>Takes over the idle ids of a load. It must have no others.</summary>
    public void Adopt(Dictionary<string, RestingCore<TRecord, TReply>> loaded)
    {
        byId = new(loaded.Values, RestingSet.ByName.Instance);
        foreach (var resting in byId)
        {
            List(resting);
        }
    }

    public void Keep(RestingCore<TRecord, TReply> resting)
    {
        byId.Add(resting);
        List(resting);
    }

    /// <summary>Removes an id that needs an actor again. The directory lists it until the actor replaces or removes it.</summary>
    /// <param name="missed">The events that the new core must receive before any request.</param>
    public bool TryTake(string id, [NotNullWhen(true)] out RestingCore<TRecord, TReply>? resting, out CoordinatorEvent[] missed)
    {
        missed = pending.Remove(id, out var events) ? events : [];
        resting = byId.GetAlternateLookup<string>().TryGetValue(id, out var found) ? (RestingCore<TRecord, TReply>)found : null;
        if (resting is null || !byId.Remove(resting))
        {
            return false;
        }

        resting.Holder?.Add(-resting.Bytes);
        return true;
    }

    /// <summary>Queues an event for the ids that it may change.</summary>
    public void Offer(CoordinatorEvent happened, long nowMs)
    {
        if (happened is not (CoordinatorEvent.Sweep or CoordinatorEvent.TopicsDeleted or CoordinatorEvent.TopicsRenamed))
        {
            return;
        }

        CoordinatorEvent[] single = [happened];
        var topics = (happened as CoordinatorEvent.TopicsDeleted)?.Topics ?? (happened as CoordinatorEvent.TopicsRenamed)?.Topics;
        foreach (var resting in byId)
        {
            if (topics is not null ? resting.Uses(topics) : TrimAndCheck(resting, nowMs))
            {
                Queue(resting.Id, single);
            }
        }
    }

    /// <summary>Queues events for an id, if it is idle.</summary>
    public void Queue(string id, CoordinatorEvent[] events)
    {
        if (byId.GetAlternateLookup<string>().Contains(id))
        {
            pending[id] = pending.TryGetValue(id, out var earlier) ? [.. earlier.Union(events)] : events;
        }
    }

    public void Clear()
    {
        foreach (var resting in byId)
        {
            directory.Forget(resting);
            resting.Holder?.Add(-resting.Bytes);
        }

        byId = new(RestingSet.ByName.Instance);
        pending.Clear();
    }

    private static bool TrimAndCheck(RestingId resting, long nowMs)
    {
        var before = resting.Bytes;
        resting.Trim(nowMs);
        if (resting.Bytes != before)
        {
            resting.Holder?.Add(resting.Bytes - before);
        }

        return resting.IsDue(nowMs);
    }

    private void List(RestingId resting)
    {
        directory.Show(resting);
        resting.Holder?.Add(resting.Bytes);
    }
}
