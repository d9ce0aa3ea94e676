using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Finds the nodes that an administrator's request is for.</summary>
internal static class AdminRouting
{
    public static async Task<List<(BrokerAddress Node, BrokerConnection Connection)>> ConnectAllAsync(this ClusterClient cluster, CancellationToken cancellation)
    {
        var snapshot = await cluster.RetryAsync(cluster.RefreshAsync, cancellation).ConfigureAwait(false);
        return await cluster.ConnectAllAsync(snapshot, cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs an operation on the connections to all brokers. Each retry reloads the list of brokers.</summary>
    public static Task<T> AtAllAsync<T>(
        this ClusterClient cluster, Func<List<(BrokerAddress Node, BrokerConnection Connection)>, CancellationToken, Task<T>> operation,
        CancellationToken cancellation) => cluster.RetryAsync(
        async token =>
        {
            var snapshot = await cluster.RefreshAsync(token).ConfigureAwait(false);
            var connections = await cluster.ConnectAllAsync(snapshot, token).ConfigureAwait(false);
            return await operation(connections, token).ConfigureAwait(false);
        },
        cancellation);

    public static async Task<Dictionary<BrokerAddress, List<TopicPartition>>> ByLeaderAsync(this ClusterClient cluster, IEnumerable<TopicPartition> partitions, CancellationToken cancellation)
    {
        var byLeader = new Dictionary<BrokerAddress, List<TopicPartition>>();
        var wanted = partitions.ToList();
        wanted.ForEach(partition => cluster.UseTopic(partition.Topic)); // so that one request loads them all
        foreach (var partition in wanted)
        {
            await cluster.GetTopicAsync(partition.Topic, cancellation).ConfigureAwait(false);
            var leader = cluster.Snapshot.LeaderOf(partition.Topic, partition.Partition)
                ?? throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"{partition} does not exist or has no leader");
            if (!byLeader.TryGetValue(leader, out var list))
            {
                byLeader.Add(leader, list = []);
            }

            list.Add(partition);
        }

        return byLeader;
    }

    /// <summary>Runs a request that every broker answers alike.</summary>
    public static Task<TResponse> AtAnyAsync<TResponse>(this ClusterClient cluster, IApiRequest request, CancellationToken cancellation)
        where TResponse : IApiResponse, new() => cluster.RetryAsync(
        async token => await (await cluster.ConnectAnyAsync(token).ConfigureAwait(false)).SendAsync<TResponse>(request, token).ConfigureAwait(false),
        cancellation);

    /// <summary>
    /// Sends a request to the controller, or to a broker that forwards it. If that broker cannot reach the controller, the
    /// request is retried on another broker.
    /// </summary>
    public static async Task<TResponse> AtControllerAsync<TResponse>(
        this ClusterClient cluster, Func<short, IApiRequest> build, Func<TResponse, IEnumerable<ErrorCode>> errors,
        CancellationToken cancellation)
        where TResponse : IApiResponse, new()
    {
        TResponse? timedOut = default;
        var timedOutAt = new HashSet<BrokerAddress>();
        try
        {
            return await cluster.RetryAsync(AttemptAsync, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException error) when (error.IsRetriable && timedOut is not null)
        {
            return timedOut; // It has the broker's message for each item.
        }

        async Task<TResponse> AttemptAsync(CancellationToken token)
        {
            var connection = await cluster.ConnectControllerAsync(token).ConfigureAwait(false);
            var version = connection.Versions.Choose(new TResponse().ApiKey);
            var response = await connection.SendAsync<TResponse>(build(version), version, token).ConfigureAwait(false);
            if (errors(response).Contains(ErrorCode.NotController))
            {
                cluster.Selector.Avoid(connection.Address);
                throw new KafkaException(ErrorCode.NotController);
            }

            // A broker that completed an item has reached the controller, and a retry would apply that item twice.
            if (errors(response).Contains(ErrorCode.RequestTimedOut) && !errors(response).Contains(ErrorCode.None))
            {
                cluster.Selector.Avoid(connection.Address);
                timedOutAt.Add(connection.Address);
                if (timedOutAt.Count < cluster.Snapshot.Brokers.Count)
                {
                    timedOut = response;
                    throw new KafkaException(ErrorCode.RequestTimedOut);
                }
            }

            return response;
        }
    }

    /// <summary>Runs a request at the coordinator of a group or a transactional id.</summary>
    public static Task<T> AtCoordinatorAsync<T>(
        this ClusterClient cluster, string key, CoordinatorKind kind, Func<BrokerConnection, CancellationToken, Task<T>> operation, CancellationToken cancellation) => cluster.RetryAsync(
        async token =>
        {
            var coordinator = await cluster.FindCoordinatorAsync(key, kind, token).ConfigureAwait(false);
            var connection = await cluster.ConnectAsync(coordinator, ConnectionPurpose.General, token).ConfigureAwait(false);
            return await operation(connection, token).ConfigureAwait(false);
        },
        cancellation);

    private static async Task<List<(BrokerAddress Node, BrokerConnection Connection)>> ConnectAllAsync(
        this ClusterClient cluster, ClusterSnapshot snapshot, CancellationToken cancellation)
    {
        var connections = new List<(BrokerAddress, BrokerConnection)>();
        foreach (var node in snapshot.Brokers.Values.OrderBy(static item => item.NodeId))
        {
            connections.Add((node, await cluster.ConnectAsync(node, ConnectionPurpose.General, cancellation).ConfigureAwait(false)));
        }

        return connections;
    }
}
