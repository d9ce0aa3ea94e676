using ActorBroker.Queues;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Deliveries;

/// <summary>Runs the Event Grid subscriptions whose entities this node leads. This class is thread-safe.</summary>
internal sealed class PushDeliveries(QueueService queues, SocketsHttpHandler handler) : IPushDeliveries, IDisposable
{
    /// <summary>The number of subscriptions that can have a full window at the same time.</summary>
    private const int FullWindows = 8;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly HttpMessageInvoker http = new(handler);
    private readonly CancellationTokenSource aborting = new();
    private readonly Dictionary<Guid, PushedSubscription> current = [];

    /// <summary>Those that have been replaced, and finish their attempts.</summary>
    private readonly List<PushedSubscription> ending = [];

    private object? definitions;
    private Dictionary<Guid, QueueDefinition> declared = [];
    private bool isStopped;

    public void Maintain()
    {
        lock (gate)
        {
            if (!isStopped && queues.Topology.IsCurrent)
            {
                Follow(queues.Topology.State);
            }

            var size = queues.Context.Options.EventGrid.MaxConcurrentDeliveries;
            var busy = current.Count <= FullWindows ? 0 : current.Values.Count(static one => one.IsSending);
            size = Math.Clamp(size * FullWindows / Math.Max(1, busy), 1, size);
            foreach (var subscription in current.Values.Concat(ending))
            {
                subscription.Tick(size);
            }

            foreach (var finished in ending.FindAll(static one => one.Running.IsCompleted))
            {
                ending.Remove(finished);
                finished.Dispose();
            }
        }
    }

    public string? FindBusy()
    {
        lock (gate)
        {
            return current.Values.Concat(ending).Where(static one => one.CheckBusy()).ToList().FirstOrDefault()?.Queue.Name.AsQueue;
        }
    }

    public long FindDeadlineMs(long afterMs)
    {
        lock (gate)
        {
            return current.Values.Select(static one => one.DeadlineMs).Where(atMs => atMs > afterMs).Append(long.MaxValue).Min();
        }
    }

    public async Task StopAsync()
    {
        Task finished;
        lock (gate)
        {
            isStopped = true;
            current.Values.ToList().ForEach(Retire);
            finished = Task.WhenAll(ending.Select(static one => one.Running));
        }

        // An attempt that is cut off is repeated by the next leader.
        await finished.WaitAsync(StopTimeout, queues.Context.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await aborting.CancelAsync();
        await finished.WaitAsync(StopTimeout, queues.Context.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Dispose();
    }

    public void Dispose()
    {
        http.Dispose();
        aborting.Dispose();
    }

    private void Follow(TopologyState state)
    {
        if (definitions != state.Queues)
        {
            definitions = state.Queues;
            declared = state.Queues.Values
                .Where(static queue => queue.Bus is { Status: BusStatus.Active, Grid.Destination: not GridDestination.Pull })
                .ToDictionary(static queue => queue.Id);
        }

        foreach (var (id, running) in current)
        {
            var latest = declared.GetValueOrDefault(id);
            if (running.Running.IsCompleted || latest?.Bus!.Revision != running.Queue.Bus!.Revision || !MayRun(latest!))
            {
                Retire(running);
            }
        }

        // An entity that has never had an event is not loaded, and needs no receiver yet.
        foreach (var (id, queue) in declared)
        {
            if (!current.ContainsKey(id) && (queue.Bus!.Grid!.NeedsHandshake || queues.Hosts.HasHost(id)) && MayRun(queue))
            {
                current[id] = new(queues, queue, http);
                current[id].Start(aborting.Token);
            }
        }
    }

    private bool MayRun(QueueDefinition queue) => queues.Outlets.Queues.Locate(queue) == queues.Context.NodeId
        && queues.Topology.Access.FindDenial(queue, FlowRole.Forwarding) is null;

    private void Retire(PushedSubscription subscription)
    {
        subscription.Stop();
        current.Remove(subscription.Queue.Id);
        ending.Add(subscription);
        queues.Shared.DestinationProblems.TryRemove(subscription.Queue.Id, out _);
    }
}
