using System.Collections.Concurrent;
using ActorBroker.Model;

namespace ActorBroker.Coordinators;

/// <summary>Where in the log the records of each id begin that still count: what lies before all of them can be deleted. Any thread.</summary>
internal sealed class NeededRecords(IReadOnlyDictionary<string, Offset> loaded)
{
    private readonly ConcurrentDictionary<string, Offset> firsts = new(loaded);

    public void BeginAt(string id, Offset offset) => firsts[id] = offset;

    public void Forget(string id) => firsts.TryRemove(id, out _);

    /// <summary>The first offset that is needed, at most <paramref name="limit"/>.</summary>
    public Offset First(Offset limit)
    {
        foreach (var (_, offset) in firsts)
        {
            limit = Offset.Min(limit, offset);
        }

        return limit;
    }
}
