using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>What producer, consumer and admin share: connections by node, the known nodes and topics, and retries.</summary>
internal sealed class ClusterClient : IDisposable, IAsyncDisposable
{
    /// <summary>The maximum age of the metadata while a leader returns no records.</summary>
    private const int IdleLeaderMaxAgeMs = 10_000;

    private readonly ConnectionPool pool;
    private readonly BootstrapResolution resolution;
    private readonly MetricsPusher? pusher;
    private readonly bool inTurn;
    private readonly Dictionary<string, TopicUse> topicsInUse = [];
    private readonly Lock gate = new();
    private volatile bool wasConnected;
    private volatile ClusterSnapshot snapshot = ClusterSnapshot.Empty;
    private Task<ClusterSnapshot>? refreshing;
    private long loadedAt = long.MinValue;
    private BrokerAddress? lastSource;
    private bool isRefreshRequested;
    private bool isRefreshLoopRunning;

    /// <param name="inTurn">Whether the thread that asks does all the work (<see cref="TurnSocket"/>).</param>
    /// <param name="figures">What the client tells the cluster about itself when it is asked; null for nothing.</param>
    public ClusterClient(ClientOptions options, bool autoCreateTopics, bool inTurn = false, OwnFigures? figures = null)
    {
        options.Validate();
        Options = options;
        AutoCreateTopics = autoCreateTopics;
        resolution = new BootstrapResolution(options);
        Selector = new BrokerSelector(options.Bootstrap, options.Random, Dialer.RoutesByNodeId(options));

        // A synchronous client has no background refresh: its retry loads the metadata.
        var check = options.EnableClusterCheck ? new ClusterCheck(inTurn ? static () => { } : () => RequestRefresh()) : null;
        pool = new ConnectionPool(options, inTurn, figures) { Selector = Selector, Check = check };
        pusher = figures is not null && options.PushMetrics ? new MetricsPusher(this, figures) : null;
        this.inTurn = inTurn;
    }

    public ClientOptions Options { get; }

    public bool AutoCreateTopics { get; set; }

    public ClusterSnapshot Snapshot => snapshot;

    public BrokerSelector Selector { get; }

    public IMetadataListener? Listener { get; set; }

    public bool IsStale => IsOlderThan(Options.MetadataMaxAgeMs);

    /// <summary>By which the cluster knows the client whose metrics it gets; null when it has asked for none.</summary>
    public Guid? InstanceId => pusher is { InstanceId: var id } && id != Guid.Empty ? id : null;

    public void Dispose() => pool.Dispose();

    /// <summary>Tells the cluster a last time what it wants to know about the client, and closes the connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (pusher is not null)
        {
            await pusher.DisposeAsync().ConfigureAwait(false);
        }

        pool.Dispose();
    }

    public Task<BrokerConnection> ConnectAsync(BrokerAddress node, ConnectionPurpose purpose, CancellationToken cancellation) => pool.GetAsync(node, purpose, cancellation);

    /// <inheritdoc cref="ConnectionPool.DrainAsync"/>
    public Task DrainAsync(CancellationToken cancellation) => pool.DrainAsync(cancellation);

    /// <summary>The connection to a node if it is open now.</summary>
    public BrokerConnection? TryGetConnection(BrokerAddress node, ConnectionPurpose purpose) => pool.TryGet(node, purpose);

    /// <summary>A connection to a node by its id; the metadata is loaded when the id is not known.</summary>
    public async Task<BrokerConnection> ConnectAsync(int nodeId, ConnectionPurpose purpose, CancellationToken cancellation)
    {
        if (!snapshot.Brokers.TryGetValue(nodeId, out var node) && !(await RefreshAsync(cancellation).ConfigureAwait(false)).Brokers.TryGetValue(nodeId, out node))
        {
            throw new KafkaException(ErrorCode.BrokerNotAvailable, $"node {nodeId} is not in the cluster");
        }

        return await pool.GetAsync(node, purpose, cancellation).ConfigureAwait(false);
    }

    /// <summary>A connection to some node that can be reached.</summary>
    /// <exception cref="KafkaException">None can be reached.</exception>
    /// <exception cref="KafkaAuthenticationException">One refused the client: the others are not bothered with the same login.</exception>
    public async Task<BrokerConnection> ConnectAnyAsync(CancellationToken cancellation, BrokerAddress? previous = null)
    {
        resolution.ThrowIfExpired();
        KafkaException? last = null;
        var nodes = Selector.Order(snapshot, previous);
        foreach (var node in pool.Check is { NeedsBootstrap: true } ? nodes.OrderBy(static node => node.NodeId >= 0) : nodes)
        {
            try
            {
                var connection = await pool.GetAsync(node, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
                wasConnected = true;
                resolution.OnResolved();
                pusher?.Start();
                return connection;
            }
            catch (KafkaException problem) when (problem is not KafkaAuthenticationException)
            {
                Selector.Avoid(node, isUnresponsive: true);
                resolution.OnFailed(problem);
                last = problem;
            }
        }

        resolution.OnAllFailed(last!);
        throw last!;
    }

    /// <summary>The node that answers for the controller: itself, or any broker, which forwards.</summary>
    public async Task<BrokerConnection> ConnectControllerAsync(CancellationToken cancellation)
    {
        if (snapshot.Brokers.Count == 0)
        {
            await RefreshAsync(cancellation).ConfigureAwait(false);
        }

        if (!Selector.UsesOnlyBootstrap && snapshot.Brokers.TryGetValue(snapshot.ControllerId, out var controller)
            && !Selector.IsAvoided(controller))
        {
            try
            {
                return await pool.GetAsync(controller, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
            }
            catch (KafkaException error) when (error.IsRetriable)
            {
                Selector.Avoid(controller, isUnresponsive: true);
            }
        }

        return await ConnectAnyAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Refreshes the metadata in the background, at most once per retry backoff, and notifies the <see cref="Listener"/>.
    /// A slow refresh does not delay partitions whose leaders are known.
    /// </summary>
    /// <param name="suspect">A broker whose error caused the refresh. Other brokers are asked first.</param>
    public void RequestRefresh(BrokerAddress? suspect = null)
    {
        if (suspect is not null)
        {
            Selector.Suspect(suspect);
        }

        lock (gate)
        {
            isRefreshRequested = true;
            if (isRefreshLoopRunning)
            {
                return;
            }

            isRefreshLoopRunning = true;
        }

        _ = RefreshWhileRequestedAsync();
    }

    /// <summary>
    /// Reports a fetch without records. A replaced leader that is cut off from the controller returns such responses
    /// without an error, and only another broker's metadata reveals the new leader.
    /// </summary>
    public void OnLeaderIdle()
    {
        if (snapshot.Brokers.Count > 1 && IsOlderThan(IdleLeaderMaxAgeMs))
        {
            RequestRefresh();
        }
    }

    /// <summary>Refreshes metadata that is older than a limit. After an error or the maximum wait, the old metadata remains.</summary>
    public async Task RefreshIfOlderAsync(int maxAgeMs, int maxWaitMs, CancellationToken cancellation)
    {
        if (IsOlderThan(maxAgeMs))
        {
            await TryRefreshAsync(cancellation).WaitAsync(TimeSpan.FromMilliseconds(maxWaitMs), cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Loads nodes and the topics in use; calls at the same time share one request.</summary>
    public Task<ClusterSnapshot> RefreshAsync(CancellationToken cancellation)
    {
        lock (gate)
        {
            if (refreshing is not { IsCompleted: false })
            {
                refreshing = LoadAsync();
            }

            return refreshing.WaitAsync(cancellation);
        }
    }

    /// <summary>The topic, loaded if it is not known yet. Errors of the topic are thrown when they do not pass within the API timeout.</summary>
    public ValueTask<TopicDescription> GetTopicAsync(string name, CancellationToken cancellation) =>
        FindTopic(name) is { } known
            ? new ValueTask<TopicDescription>(known)
            : new ValueTask<TopicDescription>(LoadTopicAsync(name, cancellation));

    /// <summary>Marks the topic as in use, and returns it if it is loaded.</summary>
    public TopicDescription? FindTopic(string name)
    {
        UseTopic(name);
        return snapshot.Topics.TryGetValue(name, out var known) && known is { Error: ErrorCode.None, Partitions.Count: > 0 } ? known : null;
    }

    /// <summary>The names of topics by their ids, as far as the broker that is asked knows them. They are in use from now on.</summary>
    public async Task<IReadOnlyDictionary<Guid, string>> NamesOfAsync(IReadOnlyCollection<Guid> topicIds, CancellationToken cancellation)
    {
        var names = snapshot.Topics.Values.Where(topic => topicIds.Contains(topic.TopicId)).ToDictionary(static topic => topic.TopicId, static topic => topic.Name);
        var unknown = topicIds.Where(id => !names.ContainsKey(id)).ToList();
        if (unknown.Count > 0)
        {
            var connection = await ConnectAnyAsync(cancellation).ConfigureAwait(false);
            var request = new MetadataRequest { Topics = [.. unknown.Select(static id => new MetadataRequest.MetadataRequestTopic { TopicId = id, Name = null })], AllowAutoTopicCreation = false };
            var response = await connection.SendAsync<MetadataResponse>(request, cancellation).ConfigureAwait(false);
            foreach (var topic in response.Topics.Where(static topic => topic.Name is not null))
            {
                names[topic.TopicId] = topic.Name!;
            }
        }

        foreach (var name in names.Values)
        {
            UseTopic(name);
        }

        return names;
    }

    /// <summary>Repeats an operation while its errors are retriable and the API timeout has not passed; nor the bootstrap timeout, while no node was ever reached.</summary>
    public async Task<T> RetryAsync<T>(Func<CancellationToken, Task<T>> operation, CancellationToken cancellation, Func<KafkaException, bool>? alsoRetriable = null)
    {
        var start = Environment.TickCount64;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await operation(cancellation).ConfigureAwait(false);
            }
            catch (KafkaException problem) when (problem.IsIdleClose)
            {
                // The caller was paused between getting the connection and using it. That must not use up its timeout.
                start = Environment.TickCount64;
            }
            catch (KafkaException problem) when (problem.IsRetriable || alsoRetriable?.Invoke(problem) == true)
            {
                if (problem.UnresponsiveBroker is { } broker)
                {
                    Selector.Avoid(broker, isUnresponsive: true);
                }

                var pause = Options.RetryPause(attempt);
                var limitMs = wasConnected || resolution.IsPending
                    ? Options.ApiTimeoutMs
                    : Math.Min(Options.ApiTimeoutMs, Options.BootstrapTimeoutMs);
                if (Environment.TickCount64 + pause.TotalMilliseconds > start + limitMs)
                {
                    throw;
                }

                await Task.Delay(pause, cancellation).ConfigureAwait(false);
                if (problem.Error.RefreshesMetadata()
                    || problem.Error is ErrorCode.RequestTimedOut or ErrorCode.NotController or ErrorCode.UnknownLeaderEpoch)
                {
                    await TryRefreshAsync(cancellation).ConfigureAwait(false);
                }
            }
        }
    }

    /// <summary>The coordinator of a group or a transactional id.</summary>
    public async Task<BrokerAddress> FindCoordinatorAsync(string key, CoordinatorKind kind, CancellationToken cancellation)
    {
        var connection = await ConnectAnyAsync(cancellation).ConfigureAwait(false);
        var version = connection.Versions.Choose(ApiKey.FindCoordinator);
        var request = version >= 4
            ? new FindCoordinatorRequest { KeyType = (sbyte)kind, CoordinatorKeys = [key] }
            : new FindCoordinatorRequest { KeyType = (sbyte)kind, Key = key };
        var response = await connection.SendAsync<FindCoordinatorResponse>(request, version, cancellation).ConfigureAwait(false);
        if (version < 4)
        {
            KafkaException.ThrowIf(response.ErrorCode, Describe(response.ErrorCode, response.ErrorMessage));
            return new BrokerAddress(response.NodeId, response.Host, response.Port);
        }

        var coordinator = response.Coordinators.Find(found => found.Key == key)
            ?? throw new KafkaException(ErrorCode.CoordinatorNotAvailable, $"no coordinator was found for {key}");
        KafkaException.ThrowIf(coordinator.ErrorCode, Describe(coordinator.ErrorCode, coordinator.ErrorMessage));
        return new BrokerAddress(coordinator.NodeId, coordinator.Host, coordinator.Port);

        string? Describe(ErrorCode error, string? message) =>
            error is ErrorCode.GroupAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed
                ? $"{(string.IsNullOrEmpty(message) ? error.Message() : message)} ({key})"
                : message;
    }

    /// <summary>Describes topics, or all topics for null, without creating or caching them.</summary>
    public async Task<ClusterSnapshot> ProbeAsync(IEnumerable<string>? topics, CancellationToken cancellation)
    {
        var request = new MetadataRequest
        {
            Topics = topics?.Select(static name => new MetadataRequest.MetadataRequestTopic { Name = name }).ToList(),
        };
        var connection = await ConnectAnyAsync(cancellation).ConfigureAwait(false);
        request.AllowAutoTopicCreation = connection.Versions.Choose(ApiKey.Metadata) < 4;
        try
        {
            return ClusterSnapshot.From(await connection.SendAsync<MetadataResponse>(request, cancellation).ConfigureAwait(false));
        }
        catch (KafkaException)
        {
            Selector.Avoid(connection.Address, isUnresponsive: true);
            throw;
        }
    }

    /// <summary>Loads a topic even if it is cached.</summary>
    public Task<TopicDescription> LoadTopicAsync(string name, CancellationToken cancellation) => RetryAsync(
        async token =>
        {
            UseTopic(name);
            var snapshot = await RefreshAsync(token).ConfigureAwait(false);
            if (!snapshot.Topics.TryGetValue(name, out var topic))
            {
                // The shared request may have been on its way before this topic was in use.
                throw new KafkaException(ErrorCode.LeaderNotAvailable, $"topic {name} is not loaded yet");
            }

            KafkaException.ThrowIf(topic.Error, topic.Error == ErrorCode.InvalidTopicException
                ? $"topic {name}: {TopicName.Problem(name) ?? "its name collides with another topic's in case, or in '.' and '_'"}"
                : $"topic {name}");
            return topic;
        },
        cancellation);

    private async Task TryRefreshAsync(CancellationToken cancellation)
    {
        try
        {
            await RefreshAsync(cancellation).ConfigureAwait(false);
        }
        catch (KafkaException)
        {
            // The operation that follows fails by itself if the cluster is still out of reach.
        }
    }

    /// <summary>Notes that a topic is in use, so that it is loaded from now on.</summary>
    public void UseTopic(string topic)
    {
        lock (gate)
        {
            if (!topicsInUse.TryGetValue(topic, out var use))
            {
                topicsInUse.Add(topic, use = new TopicUse());
            }

            use.LastMs = Environment.TickCount64;
            use.IsLoaded = false;
        }
    }

    private async Task<ClusterSnapshot> LoadAsync()
    {
        if (!inTurn)
        {
            await Task.Yield(); // Leave the caller's lock before anything that may take time.
        }

        var connection = await ConnectAnyAsync(CancellationToken.None, lastSource).ConfigureAwait(false);
        lastSource = connection.Address;
        var version = connection.Versions.Choose(ApiKey.Metadata);
        var request = new MetadataRequest { Topics = TopicsToLoad(), AllowAutoTopicCreation = AutoCreateTopics || version < 4 };
        MetadataResponse response;
        try
        {
            response = await connection.SendAsync<MetadataResponse>(request, version, CancellationToken.None).ConfigureAwait(false);
        }
        catch (KafkaException)
        {
            Selector.Avoid(connection.Address, isUnresponsive: true);
            throw;
        }

        var received = ClusterSnapshot.From(response);
        var merged = snapshot.Merge(received);
        var isOutdated = merged != received || received.Brokers.Count == 0;
        if (isOutdated || response.Topics.Exists(static topic => topic.Partitions.Exists(static partition => partition.LeaderId < 0)))
        {
            Selector.Avoid(connection.Address);
        }

        snapshot = merged;
        if (pool.Check?.Adopt(merged.ClusterId) == true)
        {
            // Open connections, for example to a coordinator, may still lead to the previous cluster.
            pool.CloseAll();
        }

        Volatile.Write(ref loadedAt, Environment.TickCount64);
        lock (gate)
        {
            // This response satisfies all requests so far. If the listener needs more, it starts a new refresh.
            (refreshing, isRefreshRequested) = (null, false);
        }

        Listener?.OnRefreshed(merged);
        return merged;
    }

    /// <summary>Expires idle topics, and returns the remaining topics and those that the listener requires.</summary>
    private List<MetadataRequest.MetadataRequestTopic> TopicsToLoad()
    {
        List<string> required = [.. Listener?.RequiredTopics ?? []];
        lock (gate)
        {
            var now = Environment.TickCount64;
            foreach (var (name, use) in topicsInUse)
            {
                if (use.IsLoaded && Options.MetadataMaxIdleMs != Timeout.Infinite && now - use.LastMs > Options.MetadataMaxIdleMs)
                {
                    topicsInUse.Remove(name);
                }

                use.IsLoaded = true;
            }

            return [.. topicsInUse.Keys.Union(required).Select(static name => new MetadataRequest.MetadataRequestTopic { Name = name })];
        }
    }

    private bool IsOlderThan(int ageMs)
    {
        var at = Volatile.Read(ref loadedAt);
        return at == long.MinValue || (ageMs != Timeout.Infinite && Environment.TickCount64 - at > ageMs);
    }

    private async Task RefreshWhileRequestedAsync()
    {
        while (TakeRefreshRequest())
        {
            try
            {
                await RefreshAsync(pool.Stopping).ConfigureAwait(false);
            }
            catch (Exception) when (pool.Stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error)
            {
                Listener?.OnRefreshFailed(error as KafkaException
                    ?? new KafkaException(ErrorCode.UnknownServerError, $"Failed to load metadata: {error.Message}", error));
                if (error is KafkaException { IsRetriable: true })
                {
                    RequestRefresh();
                }
            }

            await Task.Delay(Math.Max(1, Options.RetryBackoffMs), pool.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private bool TakeRefreshRequest()
    {
        lock (gate)
        {
            (isRefreshLoopRunning, isRefreshRequested) = (isRefreshRequested && !pool.Stopping.IsCancellationRequested, false);
            return isRefreshLoopRunning;
        }
    }

    /// <summary>A class, so that no code for tables of it is compiled when a command starts.</summary>
    private sealed class TopicUse
    {
        /// <summary>Milliseconds since the machine started.</summary>
        public long LastMs { get; set; }

        /// <summary>Whether the topic was requested since its last use. It does not expire before that.</summary>
        public bool IsLoaded { get; set; }
    }
}

internal enum CoordinatorKind
{
    Group = 0,
    Transaction = 1,

    /// <summary>Of the state of share partitions.</summary>
    Share = 2,
}
