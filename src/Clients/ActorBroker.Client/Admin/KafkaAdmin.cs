using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>
/// A thread-safe admin client for topics, settings, groups and records. If a whole operation fails, it throws
/// <see cref="KafkaException"/>; per-item errors are returned in the results. Retriable errors are retried for up to
/// <see cref="ClientOptions.ApiTimeoutMs"/>.
/// </summary>
public sealed partial class KafkaAdmin : IAsyncDisposable, IDisposable
{
    private readonly ClusterClient cluster;

    /// <summary>Creates an admin client. It connects on first use.</summary>
    /// <param name="inTurn">
    /// Whether requests block the calling thread, so that methods complete synchronously. This saves about a third of
    /// the run time of short-lived programs such as command-line tools. It has no effect with TLS or SASL.
    /// </param>
    public KafkaAdmin(ClientOptions options, bool inTurn = false) => cluster = new ClusterClient(options, autoCreateTopics: false, inTurn);

    /// <summary>Gets the ACL operations.</summary>
    public AclAdmin Acls => new(cluster);

    /// <summary>Gets the quota operations for users, client ids and IP addresses.</summary>
    public QuotaAdmin Quotas => new(cluster);

    /// <summary>Gets the SCRAM user operations.</summary>
    public UserAdmin Users => new(cluster);

    /// <summary>Gets the delegation token operations.</summary>
    public TokenAdmin Tokens => new(cluster);

    /// <summary>Gets the partition reassignment and leader election operations.</summary>
    public PartitionAdmin Partitions => new(cluster);

    /// <summary>Gets the feature level operations.</summary>
    public FeatureAdmin Features => new(cluster);

    /// <summary>Gets the share group offset operations.</summary>
    public ShareGroupAdmin ShareGroups => new(cluster);

    /// <summary>Gets the operations that list, describe and abort transactions.</summary>
    public TransactionAdmin Transactions => new(cluster);

    /// <summary>Gets the bulk queries for all groups and partitions.</summary>
    public ClusterSurvey Survey => new(cluster);

    /// <summary>Gets the lag of groups, in records and in time, with its causes.</summary>
    public GroupLagAdmin Lag => new(this, cluster);

    /// <summary>Gets the operations that pause, resume and move groups while their consumers run.</summary>
    public GroupSteeringAdmin Steering => new(this, cluster);

    /// <summary>Gets the operations that undelete, purge and protect topics.</summary>
    public TopicDeletionAdmin Deletions => new(this, cluster);

    /// <summary>Gets the cluster link operations.</summary>
    internal ClusterLinkAdmin Links => new(cluster);

    /// <summary>Gets whether the requests that any broker can serve go only to the bootstrap servers.</summary>
    internal bool UsesOnlyBootstrap { init => cluster.Selector.UsesOnlyBootstrap = value; }

    internal TopicRestoreAdmin Restores => new(cluster);

    /// <summary>Closes the connections.</summary>
    public void Dispose() => cluster.Dispose();

    /// <summary>Closes the connections.</summary>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Returns the cluster id, controller and brokers.</summary>
    public Task<ClusterDescription> DescribeClusterAsync(CancellationToken cancellation = default) => cluster.RetryAsync(
        async token =>
        {
            var connection = await cluster.ConnectAnyAsync(token).ConfigureAwait(false);
            if (!connection.Versions.Has(ApiKey.DescribeCluster))
            {
                var snapshot = await cluster.RefreshAsync(token).ConfigureAwait(false);
                return new ClusterDescription(
                    snapshot.ClusterId, snapshot.ControllerId, [.. snapshot.Brokers.Values.OrderBy(static item => item.NodeId)]);
            }

            var response = await connection.SendAsync<DescribeClusterResponse>(new DescribeClusterRequest(), token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
            return new ClusterDescription(
                response.ClusterId,
                response.ControllerId,
                [.. response.Brokers.OrderBy(static item => item.BrokerId)
                    .Select(broker => new BrokerAddress(broker.BrokerId, broker.Host, broker.Port, broker.Rack))]);
        },
        cancellation);

    /// <summary>Returns the API versions that each broker supports.</summary>
    public async Task<IReadOnlyDictionary<BrokerAddress, IReadOnlyList<ApiVersionListing>>> DescribeApiVersionsAsync(CancellationToken cancellation = default)
    {
        var found = new Dictionary<BrokerAddress, IReadOnlyList<ApiVersionListing>>();
        foreach (var (node, connection) in await cluster.ConnectAllAsync(cancellation).ConfigureAwait(false))
        {
            found.Add(node, [.. connection.Versions.All.OrderBy(static item => item.ApiKey)
                .Select(api => new ApiVersionListing((ApiKey)api.ApiKey, api.MinVersion, api.MaxVersion))]);
        }

        return found;
    }

    /// <summary>Returns the log directories and their replicas for the given brokers, or for all brokers.</summary>
    /// <param name="partitions">The partitions to include; null for all.</param>
    public async Task<IReadOnlyList<LogDirDescription>> DescribeLogDirsAsync(
        IReadOnlyCollection<int>? brokers = null, IReadOnlyCollection<TopicPartition>? partitions = null, CancellationToken cancellation = default)
    {
        var found = new List<LogDirDescription>();
        foreach (var (node, connection) in await cluster.ConnectAllAsync(cancellation).ConfigureAwait(false))
        {
            if (brokers is null || brokers.Contains(node.NodeId))
            {
                found.AddRange(
                    await LogDirDescriber.DescribeAsync(connection, node.NodeId, partitions, cancellation).ConfigureAwait(false));
            }
        }

        return found;
    }

    /// <summary>
    /// Deletes the records before the given offsets (-1 for the high watermark), and returns the new log start offsets.
    /// </summary>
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

    /// <summary>Looks up offsets by position or timestamp.</summary>
    public Task<IReadOnlyList<OffsetListing>> ListOffsetsAsync(IReadOnlyDictionary<TopicPartition, OffsetSpec> specs, bool readCommitted = false, CancellationToken cancellation = default) =>
        OffsetLookup.ListAsync(cluster, specs, readCommitted, cancellation);

    internal Task<IReadOnlyList<OffsetListing>> ListUnreplicatedOffsetsAsync(
        IReadOnlyDictionary<TopicPartition, OffsetSpec> specs, CancellationToken cancellation) =>
        OffsetLookup.ListUnreplicatedAsync(cluster, specs, cancellation);
}
