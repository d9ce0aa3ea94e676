using System.Collections.Concurrent;
using ActorBroker.Queues.Coordination;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Losses;
using ActorBroker.Services.Runtime.State;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Queues.Clients;

/// <summary>The channels of this node to the queues that it uses. This class is thread-safe.</summary>
internal sealed class QueueClients(ServiceContext context, TopologyStore topology, PeerNetwork peers)
{
    /// <summary>How often idle clients are checked. A leader that steps down or is fenced ends their channels anyway.</summary>
    private const int IdleCheckMs = 10_000;

    private readonly ConcurrentDictionary<Guid, QueueClient> clients = [];
    private readonly ConcurrentDictionary<QueueClient, bool> watched = [];
    private readonly ILogger logger = context.Loggers.CreateLogger(QueueTrace.Category);
    private object? checkedQueues;
    private int sinceIdleCheckMs;

    public PeerNetwork Peers => peers;

    public TimeProvider Time => context.Time;

    /// <summary>Gets the delay during which settlements are collected, before their leaders are asked whether they are stored.</summary>
    public SharedDelay Confirmations { get; } = new(context.Time, TimeSpan.FromMilliseconds(100));

    public int NodeId => context.NodeId;

    public int ServicesVersion => context.ServicesVersion;

    /// <inheritdoc cref="RecallClient"/>
    public PeerReply Recall(RecallClient request) =>
        new() { Count = clients.GetValueOrDefault(request.Queue)?.Recall(request.Client) == true ? 1 : 0 };

    /// <summary>Sets whether a client waits for a channel or a reply, and so needs every <see cref="Check"/>.</summary>
    public void SetWatched(QueueClient client, bool isWatched) =>
        _ = isWatched ? watched.TryAdd(client, true) : watched.TryRemove(client, out _);

    /// <summary>Runs an action on a timer, and so outside the caller's lock even without a delay.</summary>
    public void RunAfter(TimeSpan delay, Action action)
    {
        ITimer? timer = null;
        timer = Time.CreateTimer(_ => Run(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        timer.Change(delay, Timeout.InfiniteTimeSpan);

        void Run()
        {
            timer!.Dispose();
            action();
        }
    }

    public QueueClient Of(QueueDefinition queue) =>
        clients.GetOrAdd(queue.Id, static (_, args) => new(args.queue, args.Item2), (queue, this));

    public QueueClient OfDelayLevel(int level) => Of(DelayLevels.QueueOf(level, context.Options.Queues));

    public QueueClient OfStopped(StoppedRoute route) => Of(route.ToQueue(context.Options.Queues));

    /// <summary>Returns the existing queues in which messages wait for the stopped bindings to a queue.</summary>
    public List<QueueClient> HoldingFor(QueueDefinition queue) =>
    [
        .. topology.State.BindingsTo(queue.Name, isQueue: true).Select(StoppedRoute.Of).Distinct()
            .Select(route => route.ToQueue(context.Options.Queues)).Where(topology.State.Contains).Select(Of),
    ];

    public void RecordOverflow(StoppedRoute route, string reason) =>
        _ = context.RecordAsync(new(LossKind.Overflowed, route.Description, 1, reason));

    /// <summary>Returns the node that runs a queue, or -1.</summary>
    public int Locate(QueueDefinition queue) => queue.Home?.Node ?? context.FindTopic(queue.Topic!)?.Leader ?? -1;

    /// <summary>Returns false if a queue has been deleted. A delay queue is declared at its first use.</summary>
    public async ValueTask<bool> ExistsAsync(QueueDefinition queue)
    {
        if (!topology.State.Contains(queue) && queue.Kind.IsInternal)
        {
            await ((Task)topology.ChangeAsync(new(queue))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return !context.Stopping.IsCancellationRequested && !IsDeleted(queue);
    }

    /// <summary>Stops a queue, and deletes its definition and messages.</summary>
    /// <returns>The number of ready messages.</returns>
    /// <exception cref="QueueException">A condition does not hold, or the definitions are unavailable.</exception>
    public async Task<long> DeleteAsync(QueueDefinition queue, StoreExit reason, bool ifUnused, bool ifEmpty)
    {
        // A queue that has stopped for its deletion does not start again.
        if (queue.Topic is { } topic && context.Node.IsDeletionProtected(topic))
        {
            throw QueueException.Protected(queue);
        }

        foreach (var holding in ifEmpty ? HoldingFor(queue) : [])
        {
            if ((await holding.CallAsync(new DescribeQueue(IsUse: false)).ConfigureAwait(false)).Stats is [var stats]
                && stats.Ready + stats.PendingDeadLetters > 0)
            {
                throw QueueException.Invalid($"{queue.Name.AsQueue} not empty: messages wait for one of its bindings, which has stopped");
            }
        }

        var count = 0L;
        try
        {
            count = (await Of(queue).CallAsync(new RetireQueue(ifUnused, ifEmpty)).ConfigureAwait(false)).Count;
        }
        catch (QueueException error)
            when (error.Kind == QueueError.NotFound || (error.Kind == QueueError.Unavailable && !ifUnused && !ifEmpty))
        {
            // A queue without a leader can be deleted too.
        }

        await ForgetAsync(queue, reason).ConfigureAwait(false);
        return count;
    }

    /// <summary>Deletes the definition of a queue that has stopped.</summary>
    public async Task ForgetAsync(QueueDefinition queue, StoreExit reason)
    {
        await topology.ChangeAsync(new(queue, IsDeletion: true)).ConfigureAwait(false);
        var level = queue.Topic is null ? LogLevel.Debug : LogLevel.Information;
        QueueTrace.QueueDeleted(logger, level, queue.Name.Name, queue.Name.VirtualHost, reason);
        if (clients.TryGetValue(queue.Id, out var client))
        {
            Remove(client);
        }
    }

    public void Remove(QueueClient client)
    {
        clients.TryRemove(KeyValuePair.Create(client.Queue.Id, client));
        client.Close(context.Stopping.IsCancellationRequested);
    }

    public void Check(int elapsedMs)
    {
        var checksAll = sinceIdleCheckMs >= IdleCheckMs;
        sinceIdleCheckMs = checksAll ? 0 : sinceIdleCheckMs + elapsedMs;
        foreach (var client in checksAll ? clients.Values : watched.Keys)
        {
            // The paused node of a transient queue may return.
            var graceMs = client.Queue.Home is null ? 0 : AbsentNodes.GraceMs;
            client.Check(elapsedMs, context.Options.Queues.RequestTimeoutMs + graceMs);
        }
    }

    /// <summary>Closes the clients of deleted queues, or all clients if the service is stopping.</summary>
    public void RemoveDeleted()
    {
        var queues = topology.State.Queues;
        if (ReferenceEquals(queues, checkedQueues) && !context.Stopping.IsCancellationRequested)
        {
            return;
        }

        checkedQueues = queues;
        foreach (var (_, client) in clients.Where(one => context.Stopping.IsCancellationRequested || IsDeleted(one.Value.Queue)))
        {
            Remove(client);
        }
    }

    private bool IsDeleted(QueueDefinition queue) => !topology.State.Contains(queue) && !queue.Kind.IsInternal;
}
