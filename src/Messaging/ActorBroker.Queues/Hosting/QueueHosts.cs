using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

/// <summary>
/// The queues that are active on this node. An empty durable queue has no host until it is used. This class is thread-
/// safe.
/// </summary>
internal sealed class QueueHosts(HostServices services, QueueHome home, QueueLoader load)
{
    private const int MaxLoadWaitMs = 2000;

    private static readonly TimeSpan LoadPoll = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<Guid, QueueHost> hosts = [];
    private readonly Lock gate = new();

    /// <summary>Ends the channels of queues that do not run here. A client opens its channel under a lock.</summary>
    private readonly SerialMailbox refusals = services.Context.Actors.Spawn(
        "absent queues", static () => { }, error => QueueTrace.QueueFailed(services.Logger, "queue of another node", error));

    private object? policies;
    private object? definitions;

    public IEnumerable<(QueueDefinition Queue, QueueStats Stats)> Active =>
        from entry in hosts
        let stats = entry.Value.Stats
        where stats is not null && !entry.Value.IsStopped
        select (entry.Value.Queue, stats);

    /// <summary>Gets the queues that this node leads, and that have records but no counts yet.</summary>
    private IEnumerable<QueueDefinition> Uncounted =>
        from queue in services.Topology.State.Queues.Values
        where queue.Topic is not null && hosts.GetValueOrDefault(queue.Id) is not { IsStopped: false, Stats: not null }
        where services.Outlets.Queues.Locate(queue) == home.Node && Gateway.Inspect(queue.Topic!) is not (true, false)
        select queue;

    public bool HavePoliciesChanged => !ReferenceEquals(policies, services.Topology.State.AllPolicies);

    public IEnumerable<QueueHost> All => hosts.Values;

    private IQueueGateway Gateway => (IQueueGateway)services.Context.Node.Gateway!;

    /// <summary>Returns the statistics. It first waits briefly for queues that are loading, which would look unavailable.</summary>
    public async Task<PeerReply> ListStatsAsync()
    {
        var time = services.Context.Time;
        var started = time.GetTimestamp();
        var loading = Uncounted.Select(Open).OfType<QueueHost>().ToList();
        while (loading.Exists(static host => host is { Stats: null, IsStopped: false })
            && time.GetElapsedTime(started).TotalMilliseconds < MaxLoadWaitMs)
        {
            await Task.Delay(LoadPoll, time).ConfigureAwait(false);
        }

        return new() { Uncounted = [.. Uncounted.Select(static queue => queue.Id)], Stats = WithRates(hosts.Values) };
    }

    public bool HasHost(Guid queue) => hosts.ContainsKey(queue);

    /// <summary>Returns the latest statistics of one queue, if it is loaded.</summary>
    public PeerReply FindStats(Guid queue) => new() { Stats = WithRates(hosts.TryGetValue(queue, out var host) ? [host] : []) };

    /// <summary>Opens a channel to a queue. If the queue does not run here, the channel is ended on another thread.</summary>
    public IPeerPort? Accept(IPeerPort client, OpenQueue request)
    {
        var queue = services.Topology.State.Queues.GetValueOrDefault(request.Name);
        lock (gate)
        {
            if (queue?.Id == request.Queue && Open(queue) is { } host)
            {
                return host.Attach(client);
            }
        }

        var isLost = queue?.Home is { } other && other != home;
        var reason = isLost ? "its node has restarted" : $"node {home.Node} is not its leader";
        refusals.Post(() => client.Send(new ChannelEnded(reason, isLost)));
        return null;
    }

    /// <summary>Stops the hosts of deleted queues, and starts those that must expire messages or themselves without a client.</summary>
    public void Maintain()
    {
        var state = services.Topology.State;
        var haveQueuesChanged = NoteDefinitions(state.Queues);
        var havePoliciesChanged = !ReferenceEquals(policies, state.AllPolicies);
        policies = state.AllPolicies;
        foreach (var (id, host) in hosts)
        {
            if (host.Stats is { } stats)
            {
                host.Rates.Sample(stats.Counters, services.Context.Time.NowMs());
            }

            var exists = !haveQueuesChanged || services.Topology.State.Contains(host.Queue);
            if (!exists || host.IsReplaceable || (host.IsRetired && services.IsProtected(host.Queue)))
            {
                lock (gate)
                {
                    host.Stop("it was deleted");
                    hosts.TryRemove(KeyValuePair.Create(id, host));
                }
            }
            else if (host.IsRetired)
            {
                _ = services.Outlets.Queues.ForgetAsync(host.Queue, StoreExit.Retired);
            }
            else
            {
                // The host may have been loaded before this node had read that the queue has had a consumer.
                var isAbandoned = host is { Queue.IsAutoDelete: true, Stats.Consumers: 0 }
                    && state.Queues.GetValueOrDefault(host.Queue.Name)?.WasConsumed == true;
                host.Maintain(havePoliciesChanged || isAbandoned);
            }
        }

        foreach (var queue in state.Queues.Values.Where(queue => !hosts.ContainsKey(queue.Id)))
        {
            if (queue.Topic is null || (Gateway.Inspect(queue.Topic) is (true, var hasRecords) && (hasRecords || MayExpire(state, queue))))
            {
                Open(queue);
            }
        }
    }

    public Task StopAsync()
    {
        lock (gate)
        {
            refusals.Stop();
            return Task.WhenAll(hosts.Values.Select(static host =>
            {
                host.Stop("the node is stopping");
                return host.Closed;
            }));
        }
    }

    private static bool MayExpire(TopologyState state, QueueDefinition queue) =>
        queue.WasConsumed || queue.Bus?.IdleTimeoutMs is not null || queue.Arguments[QueueArguments.Expires] is not null
        || Policies.Find(state.AllPolicies, queue)?.Settings["expires"] is not null;

    private QueueStats[] WithRates(IEnumerable<QueueHost> some) =>
    [
        .. from host in some
           let stats = host.Stats
           where stats is not null && !host.IsStopped
           select stats with
           {
               Rates = host.Rates.Read(stats.Counters, services.Context.Time.NowMs()),
               DestinationProblem = services.DestinationProblems.GetValueOrDefault(stats.Queue),
           },
    ];

    /// <summary>Returns whether they are new. The lock waits for a host that is being opened by the earlier definitions.</summary>
    private bool NoteDefinitions(object latest)
    {
        lock (gate)
        {
            var isNew = definitions != latest;
            definitions = latest;
            return isNew;
        }
    }

    private QueueHost? Open(QueueDefinition queue)
    {
        lock (gate)
        {
            // Within one leader epoch, a stopped host responds until its last write has ended, so that the next one reads that.
            if (hosts.TryGetValue(queue.Id, out var host) && !host.IsReplaceable)
            {
                return host;
            }

            if (services.Context.Stopping.IsCancellationRequested || !services.Topology.State.Contains(queue))
            {
                return null;
            }

            var log = queue.Topic is null ? null : Gateway.OpenLog(queue.Topic);
            if (log is null && queue.Home != home)
            {
                return null;
            }

            host?.Stop("it was replaced");
            return hosts[queue.Id] = new(services, queue, log, load);
        }
    }
}
