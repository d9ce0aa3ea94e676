using ActorBroker.Client;
using ActorBroker.Mirroring.Source;
using ActorBroker.Model;
using ActorBroker.Protocol;
using static ActorBroker.Mirroring.Fetching.CursorStep;
using AclOperation = ActorBroker.Metadata.AclOperation;
using ClusterLink = ActorBroker.Metadata.ClusterLink;
using MirrorStopReason = ActorBroker.Metadata.MirrorStopReason;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>Follows the source's metadata for one link, and spreads this node's partitions over connections to their leaders.</summary>
/// <param name="nodeConnections">Returns the number of fetch connections of all links, which share the node's memory limit.</param>
internal sealed class LinkFetcher(MirroringContext context, ClusterLink link, Func<int> nodeConnections) : IAsyncDisposable
{
    private const int MinFetchBytes = 16 << 10;
    private const int FetchesPerSecondAtLimit = 4;
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource stopping = new();
    private Task? running;
    private volatile TaskCompletionSource refreshWanted = new();
    private volatile PartitionFetcher[] members = [];
    private volatile FetchConnection[] connections = [];
    private long fetchedBytes;
    private long errors;
    private long warnedAt;

    public LinkBandwidth Bandwidth { get; } = new(context.Time);

    public SourceCleanup Cleanup { get; } = new(context, link);

    public int ConnectionCount => connections.Length;

    public long BufferBytes => connections.Sum(static connection => connection.BufferBytes);

    public long FetchedBytes => Volatile.Read(ref fetchedBytes);

    public long Errors => Volatile.Read(ref errors);

    /// <summary>Gets the size of the next fetch: a connection's share of the memory limit and the bandwidth limit.</summary>
    public int FetchBytes
    {
        get
        {
            var memory = context.Options.MaxMemoryBytes / ResponseBuffers.Count / Math.Max(1, nodeConnections());
            var bandwidth = Bandwidth.BytesPerSecond / Math.Max(FetchesPerSecondAtLimit, ConnectionCount);
            return (int)Math.Min(context.Options.FetchMaxBytes, Math.Max(MinFetchBytes, Math.Min(memory, bandwidth)));
        }
    }

    /// <summary>Returns whether the open connections remain valid for a new revision of the link.</summary>
    public bool CanServe(ClusterLink next) => (next.SourceClusterId, next.Settings.Source, next.Settings.Properties)
        == (link.SourceClusterId, link.Settings.Source, link.Settings.Properties);

    public void Serve(PartitionFetcher[] partitions)
    {
        if (!partitions.SequenceEqual(members))
        {
            members = partitions;
            refreshWanted.TrySetResult();
        }

        running ??= Task.Run(() => RunAsync(stopping.Token));
    }

    public void OnFetched(int bytes)
    {
        Interlocked.Add(ref fetchedBytes, bytes);
        Bandwidth.Charge(bytes);
    }

    /// <summary>Counts and logs a retriable error, and requests fresh metadata.</summary>
    public void OnFailure(string message)
    {
        Interlocked.Increment(ref errors);
        refreshWanted.TrySetResult();
        var last = Volatile.Read(ref warnedAt);
        if ((last == 0 || context.Time.GetElapsedTime(last) >= WarningInterval)
            && Interlocked.CompareExchange(ref warnedAt, context.Time.GetTimestamp(), last) == last)
        {
            MirrorFetchTrace.Retrying(context.Log, link.Name, message);
        }
    }

    public StopMirror? CheckCluster(string? clusterId) => (clusterId ?? "") == link.SourceClusterId
        ? null
        : new(MirrorStopReason.ClusterChanged, 0, $"The source is now cluster {clusterId}, but the link expects {link.SourceClusterId}.");

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await (running ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await CloseAsync(connections).ConfigureAwait(false);
        Array.ForEach(members, static member => member.Route(null, -1));
        Cleanup.Dispose();
        stopping.Dispose();
    }

    private static Task CloseAsync(IEnumerable<FetchConnection> closing) =>
        Task.WhenAll(closing.Select(static connection => connection.DisposeAsync().AsTask()));

    private static StopMirror? CheckTopic(FetchAssignment mirror, TopicDescription? topic) => topic switch
    {
        { Error: ErrorCode.UnknownTopicOrPartition } =>
            new(MirrorStopReason.TopicDeleted, 0, $"Topic {mirror.SourceName} was deleted at the source."),
        { Error: ErrorCode.None, TopicId: var id } when id != Guid.Empty && mirror.SourceId != default && id != mirror.SourceId.Value =>
            new(MirrorStopReason.TopicRecreated, 0,
                $"Topic {mirror.SourceName} was recreated at the source: its id changed from {mirror.SourceId} to {new TopicId(id)}."),
        _ => null,
    };

    private async Task RunAsync(CancellationToken stop)
    {
        ClusterClient? source = null;
        try
        {
            for (var failures = 0; ;)
            {
                refreshWanted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                var (wanted, earlierErrors) = (members, Errors);
                try
                {
                    source ??= new(
                        SourceClientOptions.For(link.Name, link.Settings, context.Options, context.Keys), autoCreateTopics: false);
                    await RouteAsync(source, wanted, stop).ConfigureAwait(false);
                }
                catch (Exception error) when (!stop.IsCancellationRequested)
                {
                    Array.ForEach(wanted, member => member.OnError(null, error.Message));
                    OnFailure(error.Message);
                }

                failures = Errors == earlierErrors ? 0 : failures + 1;
                await Task.Delay(context.Backoff(Math.Max(1, failures)), context.Time, stop).ConfigureAwait(false);
                await refreshWanted.Task.WaitAsync(TimeSpan.FromMilliseconds(context.Options.SyncIntervalMs), context.Time, stop)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                stop.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            source?.Dispose();
        }
    }

    private async Task RouteAsync(ClusterClient source, PartitionFetcher[] wanted, CancellationToken stop)
    {
        Array.ForEach(wanted, member => source.UseTopic(member.Assignment.SourceName));
        var snapshot = await source.RefreshAsync(stop).ConfigureAwait(false);
        if (snapshot.Brokers.Count == 0)
        {
            throw new KafkaException(ErrorCode.BrokerNotAvailable, "the source reported no brokers");
        }

        var loads = connections.ToDictionary(static connection => connection, static _ => new List<PartitionFetcher>());

        // Partitions that keep their connections come first, so that the rest see the true loads.
        foreach (var (member, leader) in wanted.Select(member => (Member: member, Leader: FindLeader(member, snapshot)))
            .Where(static route => route.Leader is not null).OrderBy(static route => route.Member.Connection?.Broker != route.Leader))
        {
            var connection = member.Connection is { } current && current.Broker == leader && loads.ContainsKey(current)
                ? current
                : Choose(leader!, loads, source.Options);
            loads[connection].Add(member);
            member.Route(connection, snapshot.LeaderEpochOf(new TopicPartition(member.Assignment.SourceName, member.Id.Partition)));
        }

        connections = [.. loads.Keys.Where(connection => loads[connection].Count > 0)];
        Array.ForEach(connections, connection => connection.Serve([.. loads[connection]]));
        await CloseAsync(loads.Keys.Except(connections)).ConfigureAwait(false);
    }

    /// <summary>Returns the partition's source leader. Otherwise it takes the partition off its connection, and reports why.</summary>
    private BrokerAddress? FindLeader(PartitionFetcher member, ClusterSnapshot snapshot)
    {
        var mirror = member.Assignment;
        var topic = snapshot.Topics.GetValueOrDefault(mirror.SourceName);
        var finding = CheckCluster(snapshot.ClusterId) ?? CheckTopic(mirror, topic);
        var denial = CheckOwner(member.Topic);
        if (finding is null && denial is null && snapshot.LeaderOf(mirror.SourceName, member.Id.Partition) is { } leader)
        {
            return leader;
        }

        var message = finding?.Message ?? denial ?? snapshot.FatalErrorOf(mirror.SourceName)?.Message
            ?? $"Partition {mirror.SourceName}-{member.Id.Partition} has no leader at the source.";
        member.Route(null, -1);
        member.OnError(null, message);
        if (finding is not null)
        {
            member.Suspect(mirror, finding);
        }

        OnFailure(message);
        return null;
    }

    private string? CheckOwner(string topic) =>
        context.Cluster.Image.FindClusterLink(link.Id) is { } latest && !LinkOwner.Allows(context, latest, AclOperation.Write, topic)
            ? $"The link's owner {latest.Owner} may not write to topic {topic}. Grant it the Write operation."
            : null;

    private FetchConnection Choose(BrokerAddress leader, Dictionary<FetchConnection, List<PartitionFetcher>> loads, ClientOptions options)
    {
        var open = loads.Keys.Where(connection => connection.Broker == leader).ToList();
        if (open.MinBy(connection => loads[connection].Count) is { } lightest
            && (loads[lightest].Count == 0 || open.Count >= context.Options.ConnectionsPerBroker))
        {
            return lightest;
        }

        var added = new FetchConnection(context, this, leader, options);
        loads.Add(added, []);
        return added;
    }
}
