using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Hosting;

namespace ActorBroker.Queues.Sharing;

/// <summary>The durable queues that Kafka's share consumers use through this node. This class is thread-safe.</summary>
internal sealed class SharedQueues(HostServices services)
{
    /// <summary>How soon a queue's first lock is noticed. Every durable queue is here, but few have share consumers.</summary>
    private const int ScanMs = 1000;

    private readonly ConcurrentDictionary<Guid, SharedQueue> queues = [];
    private readonly List<SharedQueue> locking = [];
    private (object? Definitions, int Count) scanned;
    private long nextScanMs = long.MinValue;

    public IEnumerable<string> Problems => queues.Select(static entry => entry.Value.Problem).OfType<string>();

    /// <inheritdoc cref="SharedQueueFinder"/>
    public async Task<ISharedQueue?> FindAsync(string topic)
    {
        var state = services.Topology.State;
        if (!state.QueuesByTopic.ContainsKey(topic))
        {
            // A node can learn of a topic before it has read the definition of its queue.
            using var timeout = services.Context.Time.Timeout(services.Options.RequestTimeoutMs, services.Context.Stopping);
            try
            {
                state = await services.Topology.Topic.ReadAsync(timeout.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException error)
            {
                throw new IOException("The definitions of the queues are unavailable.", error);
            }
        }

        return state.QueuesByTopic.GetValueOrDefault(topic) is { Kind.KeepsConsumedMessages: false } queue
            ? queues.GetOrAdd(queue.Id, static (_, args) => new(args.services, args.queue), (services, queue))
            : state.Removals.Contains(topic) && services.Context.Node.Gateway!.FindStatePartition(topic) is not null
                ? throw new IOException($"Topic {topic} is being deleted.")
                : null;
    }

    /// <summary>Requeues the messages whose locks have expired, and forgets deleted queues.</summary>
    public void Maintain()
    {
        var nowMs = services.Context.Time.NowMs();
        if (nowMs >= nextScanMs)
        {
            nextScanMs = nowMs + ScanMs;
            Scan();
        }

        locking.ForEach(static queue => queue.Expire());
    }

    private void Scan()
    {
        var before = scanned;
        scanned = (services.Topology.State.Queues, queues.Count);
        locking.Clear();
        foreach (var (id, queue) in queues)
        {
            if (queue.LockCount > 0)
            {
                locking.Add(queue);
            }

            if (scanned != before && !services.Topology.State.Contains(queue.Definition))
            {
                queues.TryRemove(id, out _);
            }
        }
    }
}
