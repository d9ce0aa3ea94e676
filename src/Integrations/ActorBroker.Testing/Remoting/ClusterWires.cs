using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Network;

namespace ActorBroker.Testing.Remoting;

/// <summary>The ways between the nodes of a cluster, and from clients to them. Each may be cut; what is said meanwhile is kept, and heard when no cut is left.</summary>
internal sealed class ClusterWires : IDisposable
{
    /// <summary>Stands for all clients where others are nodes.</summary>
    public const int Clients = 0;

    private static readonly ConcurrentDictionary<int, ClusterWires> All = new();
    private static int last;

    private readonly Lock gate = new();
    private volatile Cut[] cuts = [];
    private TaskCompletionSource changed = NewSource();

    public ClusterWires() => All[Id] = this;

    /// <summary>By which an actor system finds it.</summary>
    public int Id { get; } = Interlocked.Increment(ref last);

    /// <summary>Called when a way may have been opened.</summary>
    public event Action? Opened;

    private sealed record Cut(Action Noted, Func<int, int, bool> Covers);

    /// <summary>Null when the cluster has ended.</summary>
    public static ClusterWires? Find(int id) => All.GetValueOrDefault(id);

    /// <summary>Cuts ways.</summary>
    /// <param name="noted">Called each time when something does not get through.</param>
    /// <param name="covers">Says of two ends whether the way between them is cut; one of them may be <see cref="Clients"/>.</param>
    /// <returns>Ends it.</returns>
    public Action Add(Action noted, Func<int, int, bool> covers)
    {
        var cut = new Cut(noted, covers);
        lock (gate)
        {
            cuts = [.. cuts, cut];
        }

        return () => Remove(one => one == cut);
    }

    /// <summary>Whether one end hears the other. That it does not is what a cut is for, and counted.</summary>
    public bool IsOpen(int one, int other)
    {
        if (CutBetween(one, other) is not { } cut)
        {
            return true;
        }

        cut.Noted();
        return false;
    }

    /// <summary>What stands before one node.</summary>
    public IWires Of(int node) => new NodeWires(this, node);

    /// <summary>Opens all ways, for ever.</summary>
    public void Dispose()
    {
        All.TryRemove(Id, out _);
        Remove(static _ => true);
    }

    private static TaskCompletionSource NewSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Cut? CutBetween(int one, int other) => Array.Find(cuts, cut => cut.Covers(one, other));

    private void Remove(Predicate<Cut> which)
    {
        TaskCompletionSource before;
        lock (gate)
        {
            cuts = Array.FindAll(cuts, cut => !which(cut));
            (before, changed) = (changed, NewSource());
        }

        before.SetResult();
        Opened?.Invoke();
    }

    private async Task WhenOpenAsync(int one, int other)
    {
        while (true)
        {
            Task next;
            lock (gate)
            {
                next = changed.Task;
            }

            if (IsOpen(one, other))
            {
                return;
            }

            await next.ConfigureAwait(false);
        }
    }

    private sealed class NodeWires(ClusterWires cluster, int node) : IWires
    {
        public bool AreClientsHeard => cluster.cuts.Length == 0 || cluster.CutBetween(node, Clients) is null;

        public ValueTask WhenClientsAsync() => AreClientsHeard ? default : new ValueTask(cluster.WhenOpenAsync(node, Clients));

        public void AwaitNode(NodeId peer)
        {
            if (cluster.cuts.Length > 0)
            {
                cluster.WhenOpenAsync(node, peer.Value).GetAwaiter().GetResult();
            }
        }
    }
}
