using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Hosting;

namespace ActorBroker.Queues.Sharing;

/// <summary>The durable queues that Kafka's share consumers use through this node. This class is thread-safe.</summary>
internal sealed class SharedQueues(HostServices services)
{
    private readonly ConcurrentDictionary<Guid, SharedQueue> queues = [];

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

        return state.QueuesByTopic.GetValueOrDefault(topic) is { IsStream: false } queue
            ? queues.GetOrAdd(queue.Id, static (_, args) => new(args.services, args.queue), (services, queue))
            : state.Removals.Contains(topic) && services.Context.Node.Gateway!.FindStatePartition(topic) is not null
                ? throw new IOException($"Topic {topic} is being deleted.")
                : null;
    }

    /// <summary>Requeues the messages whose locks have expired, and forgets deleted queues.</summary>
    public void Maintain()
    {
        foreach (var (id, queue) in queues)
        {
            queue.Expire();
            if (!services.Topology.State.Contains(queue.Definition))
            {
                queues.TryRemove(id, out _);
            }
        }
    }
}
