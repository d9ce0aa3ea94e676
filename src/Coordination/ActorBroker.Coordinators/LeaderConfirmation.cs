using System.Collections.Concurrent;
using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Coordinators;

/// <summary>The result of a <see cref="LeaderConfirmation"/>.</summary>
internal enum LeaderVerdict
{
    /// <summary>No other node had taken over when the confirmation was requested.</summary>
    Confirmed,

    /// <summary>This node no longer leads the partition in that epoch.</summary>
    Lost,

    /// <summary>Too few nodes responded, so another node may have taken over.</summary>
    Unknown,
}

/// <summary>
/// Confirms that this node still leads a partition, for reads whose stale result would make a client repeat or skip
/// records. A successor must be an in-sync replica and must have applied its election, so the leader requests the metadata
/// version of those replicas. This needs no controller, no write and no clock. If a replica does not respond, a majority
/// of the voters can confirm instead. Thread-safe.
/// </summary>
/// <param name="queryBroker">Returns the version of a broker's image, or null if it does not respond soon. Must not throw.</param>
/// <param name="queryVoters">The same query for each voter.</param>
internal sealed class LeaderConfirmation(
    NodeId self, ClusterState cluster, Func<NodeId, Task<long?>> queryBroker, IEnumerable<Func<Task<long?>>> queryVoters, TimeProvider time)
{
    /// <summary>Covers the time in which the node finds out that the missing voters have stopped.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    /// <summary>An isolated node responds before it closes the connection, so that the client looks for another leader.</summary>
    private static readonly TimeSpan MaxWaitWhileIsolated = TimeSpan.FromMilliseconds(300);

    /// <summary>Also the time for which only the replicas are queried.</summary>
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<NodeId, SharedQuery> brokers = new();
    private readonly List<SharedQuery> voters = [.. queryVoters.Select(query => new SharedQuery(query))];

    public async Task<LeaderVerdict> ConfirmAsync(TopicPartition id, LeaderEpoch epoch)
    {
        var startedAt = time.GetTimestamp();
        var responses = new Dictionary<SharedQuery, Task<long?>>();
        while (true)
        {
            var image = cluster.Image;
            if (image.FindTopic(id.Topic) is not { } topic || id.Partition >= topic.Partitions.Count
                || topic.Partitions[id.Partition] is var partition && (partition.Leader != self || partition.LeaderEpoch != epoch))
            {
                return LeaderVerdict.Lost;
            }

            bool IsMissing(SharedQuery node) => !(responses.GetValueOrDefault(node) is { IsCompleted: true } response
                && response.Result <= image.Version);
            var replicas = partition.Isr.Where(node => node != self).Select(QueryOf).Where(IsMissing).ToList();
            var missingVoters = voters.FindAll(IsMissing);

            // Eligible replicas outside the ISR are usually down, so only contact with the controller rules them out.
            if (cluster.Connectivity.IsQuorumStopped || (replicas.Count == 0 && (partition.Elr.IsEmpty || !cluster.MayBeReplaced))
                || (2 * missingVoters.Count < voters.Count && !responses.Values.Any(one => one.IsCompleted && one.Result > image.Version)))
            {
                return LeaderVerdict.Confirmed;
            }

            var waited = time.GetElapsedTime(startedAt);
            if (waited >= (cluster.Connectivity.IsIsolated ? MaxWaitWhileIsolated : MaxWait))
            {
                return LeaderVerdict.Unknown;
            }

            await WhenProgressAsync(waited < RecheckInterval ? replicas : [.. replicas, .. missingVoters], responses, image)
                .ConfigureAwait(false);
        }
    }

    private SharedQuery QueryOf(NodeId broker) => brokers.GetOrAdd(broker, node => new SharedQuery(() => queryBroker(node)));

    /// <summary>Waits for one of the missing responses, or for the newer image that a node has reported.</summary>
    private async Task WhenProgressAsync(List<SharedQuery> missing, Dictionary<SharedQuery, Task<long?>> responses, ClusterImage image)
    {
        var awaited = new List<Task>();
        foreach (var node in missing)
        {
            if (responses.GetValueOrDefault(node) is null or { IsCompleted: true, Result: null })
            {
                responses[node] = node.NextAsync();
            }

            if (responses[node] is var response && (!response.IsCompleted || response.Result <= image.Version))
            {
                awaited.Add(response);
            }
        }

        Task progress = awaited.Count > 0
            ? Task.WhenAny(awaited).WaitAsync(RecheckInterval, time)
            : cluster.WhenAsync(next => next.Version > image.Version, RecheckInterval, time);
        await progress.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Keeps one query to a node in flight. All callers that arrive meanwhile share the next one.</summary>
    private sealed class SharedQuery(Func<Task<long?>> query)
    {
        private readonly Lock gate = new();
        private TaskCompletionSource<long?>? next;
        private bool isRunning;

        /// <summary>Returns the response to a query that is sent after this call.</summary>
        public Task<long?> NextAsync()
        {
            Task<long?> response;
            bool starts;
            lock (gate)
            {
                response = (next ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
                (starts, isRunning) = (!isRunning, true);
            }

            if (starts)
            {
                _ = RunAsync();
            }

            return response;
        }

        private async Task RunAsync()
        {
            while (TakeNext() is { } waiting)
            {
                waiting.SetResult(await query().ConfigureAwait(false));
            }
        }

        private TaskCompletionSource<long?>? TakeNext()
        {
            lock (gate)
            {
                var taken = next;
                (next, isRunning) = (null, taken is not null);
                return taken;
            }
        }
    }
}
