using System.Collections.Concurrent;
using ActorBroker.Coordination;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Coordinators;

/// <summary>What this node coordinates of one kind, as lists show it, for handlers to read without asking an actor.</summary>
public sealed class CoordinatorDirectory
{
    private readonly ConcurrentDictionary<string, Entry> entries = new();
    private readonly ConcurrentDictionary<int, LeaderEpoch> loaded = new();
    private int loading;

    /// <summary>Whether partitions are still being loaded, so that something may be missing.</summary>
    public bool IsLoading => Volatile.Read(ref loading) > 0
        || LedPartitions().Any(led => !loaded.TryGetValue(led.Partition, out var epoch) || epoch != led.Epoch);

    /// <summary>Gets the partitions that this node leads in the latest image, which is ahead of the coordinators.</summary>
    internal Func<IEnumerable<(int Partition, LeaderEpoch Epoch)>> LedPartitions { get; init; } = static () => [];

    public IEnumerable<TOverview> All<TOverview>()
        where TOverview : CoordinatorOverview => entries.Select(entry => entry.Value.Overview).OfType<TOverview>();

    /// <summary>The line of an id; null when nothing is coordinated here under it.</summary>
    public CoordinatorOverview? Find(string id) => entries.GetValueOrDefault(id)?.Overview;

    internal void LoadStarted() => Interlocked.Increment(ref loading);

    internal void LoadEnded() => Interlocked.Decrement(ref loading);

    internal void MarkLoaded(int partition, LeaderEpoch epoch) => loaded[partition] = epoch;

    internal bool HasLoaded(int partition) => loaded.ContainsKey(partition);

    internal void MarkUnloaded(int partition) => loaded.TryRemove(partition, out _);

    internal void Show(string id, CoordinatorOverview overview, IActorRef owner) => entries[id] = new Entry(overview, owner);

    /// <summary>Takes the line away, unless a successor of the same id has put up its own.</summary>
    internal void Forget(string id, IActorRef owner)
    {
        if (entries.TryGetValue(id, out var entry) && entry.Owner.Equals(owner))
        {
            entries.TryRemove(new KeyValuePair<string, Entry>(id, entry));
        }
    }

    /// <summary>The line stays as it is, and is another's.</summary>
    internal void Hand(string id, IActorRef owner, IActorRef next)
    {
        if (entries.TryGetValue(id, out var entry) && entry.Owner.Equals(owner))
        {
            entries.TryUpdate(id, entry with { Owner = next }, entry);
        }
    }

    private sealed record Entry(CoordinatorOverview Overview, IActorRef Owner);
}
