using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>
/// Administers a cluster: topics, settings, groups, records. Safe for several threads. Failures of the whole operation are
/// <see cref="KafkaException"/>s; failures of single items are in the results. Retriable failures are repeated within <see cref="ClientOptions.ApiTimeoutMs"/>.
/// </summary>
public sealed partial class KafkaAdmin : IAsyncDisposable, IDisposable
{
    private readonly ClusterClient cluster;

    /// <param name="inTurn">For programs that ask a little and end, as commands do: each request waits for its answer on the thread that asks, which saves a third of such a program's time.
    /// Methods then return when they are done. Without effect where connections are secured.</param>
    public KafkaAdmin(ClientOptions options, bool inTurn = false) => cluster = new ClusterClient(options, autoCreateTopics: false, inTurn);

    /// <summary>Who may do what.</summary>
    public AclAdmin Acls => new(cluster);

    /// <summary>How much users, clients and addresses may do.</summary>
    public QuotaAdmin Quotas => new(cluster);

    /// <summary>Who may log in with a password.</summary>
    public UserAdmin Users => new(cluster);

    /// <summary>Delegation tokens.</summary>
    public TokenAdmin Tokens => new(cluster);

    /// <summary>Where replicas are, and which of them lead.</summary>
    public PartitionAdmin Partitions => new(cluster);

    /// <summary>The levels of features.</summary>
    public FeatureAdmin Features => new(cluster);

    /// <summary>Where share groups begin to read.</summary>
    public ShareGroupAdmin ShareGroups => new(cluster);

    /// <summary>Transactions: who has one open, what holds readers back, and how to end it.</summary>
    public TransactionAdmin Transactions => new(cluster);

    /// <summary>What is to be known of everything in the cluster at once.</summary>
    public ClusterSurvey Survey => new(cluster);

    /// <summary>Closes the connections.</summary>
    public void Dispose() => cluster.Dispose();

    /// <summary>Closes the connections.</summary>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Nodes, cluster id and controller.</summary>
    public Task<ClusterDescription> DescribeClusterAsync(CancellationToken cancellation = default) => cluster.RetryAsync(
        async token =>
        {
            var connection = await cluster.ConnectAnyAsync(token).ConfigureAwait(false);
            if (!connection.Versions.Has(ApiKey.DescribeCluster))
            {
                var snapshot = await cluster.RefreshAsync(token).ConfigureAwait(false);
                return new ClusterDescription(snapshot.ClusterId, snapshot.ControllerId, [.. snapshot.Brokers.Values.Sorted(static (one, other) => one.NodeId.CompareTo(other.NodeId))]);
            }

            var response = await connection.SendAsync<DescribeClusterResponse>(new DescribeClusterRequest(), token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
            return new ClusterDescription(
                response.ClusterId,
                response.ControllerId,
                [.. response.Brokers.Sorted(static (one, other) => one.BrokerId.CompareTo(other.BrokerId)).Select(broker => new BrokerAddress(broker.BrokerId, broker.Host, broker.Port, broker.Rack))]);
        },
        cancellation);

    /// <summary>The API versions that each broker offers.</summary>
    public async Task<IReadOnlyDictionary<BrokerAddress, IReadOnlyList<ApiVersionListing>>> DescribeApiVersionsAsync(CancellationToken cancellation = default)
    {
        var found = new Dictionary<BrokerAddress, IReadOnlyList<ApiVersionListing>>();
        foreach (var (node, connection) in await cluster.ConnectAllAsync(cancellation).ConfigureAwait(false))
        {
            found.Add(node, [.. connection.Versions.All.Sorted(static (one, other) => one.ApiKey.CompareTo(other.ApiKey)).Select(api => new ApiVersionListing((ApiKey)api.ApiKey, api.MinVersion, api.MaxVersion))]);
        }

        return found;
    }

    /// <summary>Log directories with the replicas in them, of the given brokers or of all.</summary>
    /// <param name="partitions">Whose replicas are told; null for all.</param>
    public async Task<IReadOnlyList<LogDirDescription>> DescribeLogDirsAsync(
        IReadOnlyCollection<int>? brokers = null, IReadOnlyCollection<TopicPartition>? partitions = null, CancellationToken cancellation = default)
    {
        var request = new DescribeLogDirsRequest
        {
            Topics = partitions?.GroupBy(static one => one.Topic)
                .Select(static topic => new DescribeLogDirsRequest.DescribableLogDirTopic { Topic = topic.Key, Partitions = [.. topic.Select(static one => one.Partition)] }).ToList(),
        };
        var found = new List<LogDirDescription>();
        foreach (var (node, connection) in await cluster.ConnectAllAsync(cancellation).ConfigureAwait(false))
        {
            if (brokers is not null && !brokers.Contains(node.NodeId))
            {
                continue;
            }

            var response = await connection.SendAsync<DescribeLogDirsResponse>(request, cancellation).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode);
            found.AddRange(response.Results.Select(dir => new LogDirDescription(
                node.NodeId,
                dir.LogDir,
                dir.ErrorCode,
                dir.TotalBytes,
                dir.UsableBytes,
                [.. dir.Topics.SelectMany(topic => topic.Partitions.Select(partition => new ReplicaLogSize(
                    new TopicPartition(topic.Name, partition.PartitionIndex), partition.PartitionSize, partition.OffsetLag, partition.IsFutureKey)))]) { IsCordoned = dir.IsCordoned }));
        }

        return found;
    }

    /// <summary>Deletes the records below the given offsets (-1: all up to the high watermark); the result is the new first offset.</summary>
    public async Task<IReadOnlyList<OperationResult<(TopicPartition Partition, long LowWatermark)>>> DeleteRecordsAsync(
        IReadOnlyDictionary<TopicPartition, long> beforeOffsets, CancellationToken cancellation = default)
    {
        await cluster.ByLeaderAsync(beforeOffsets.Keys, cancellation).ConfigureAwait(false); // An unknown partition fails without retries.
        var results = new Dictionary<TopicPartition, OperationResult<(TopicPartition, long)>>();
        try
        {
            await cluster.RetryAsync(token => DeleteRemainingAsync(beforeOffsets, results, token), cancellation).ConfigureAwait(false);
        }
        catch (KafkaException error) when (error.IsRetriable && results.Count == beforeOffsets.Count)
        {
            // The results have the last error of each partition.
        }

        return [.. results.Values];
    }

    /// <summary>Sends DeleteRecords for the partitions without a final result, and throws a retriable error if any remain.</summary>
    private async Task<bool> DeleteRemainingAsync(
        IReadOnlyDictionary<TopicPartition, long> beforeOffsets, Dictionary<TopicPartition, OperationResult<(TopicPartition, long)>> results,
        CancellationToken cancellation)
    {
        bool Remains(TopicPartition partition) => !results.TryGetValue(partition, out var result) || result.Error.IsRetriable();

        foreach (var (node, partitions) in await cluster.ByLeaderAsync(beforeOffsets.Keys.Where(Remains), cancellation).ConfigureAwait(false))
        {
            var request = new DeleteRecordsRequest
            {
                TimeoutMs = cluster.Options.RequestTimeoutMs,
                Topics = [.. partitions.GroupBy(partition => partition.Topic).Select(topic => new DeleteRecordsRequest.DeleteRecordsTopic
                {
                    Name = topic.Key,
                    Partitions = [.. topic.Select(partition => new DeleteRecordsRequest.DeleteRecordsPartition { PartitionIndex = partition.Partition, Offset = beforeOffsets[partition] })],
                })],
            };
            var connection = await cluster.ConnectAsync(node, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
            var response = await connection.SendAsync<DeleteRecordsResponse>(request, cancellation).ConfigureAwait(false);
            foreach (var topic in response.Topics)
            {
                foreach (var result in topic.Partitions)
                {
                    var partition = new TopicPartition(topic.Name, result.PartitionIndex);
                    results[partition] = new((partition, result.LowWatermark), result.ErrorCode, null);
                }
            }
        }

        return beforeOffsets.Keys.Any(Remains) ? throw new KafkaException(ErrorCode.LeaderNotAvailable) : true;
    }

    /// <summary>Offsets by position or time.</summary>
    public Task<IReadOnlyList<OffsetListing>> ListOffsetsAsync(IReadOnlyDictionary<TopicPartition, OffsetSpec> specs, bool readCommitted = false, CancellationToken cancellation = default) =>
        OffsetLookup.ListAsync(cluster, specs, readCommitted, cancellation);
}
