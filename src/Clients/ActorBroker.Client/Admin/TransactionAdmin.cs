using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Inspects and aborts transactions; see <see cref="KafkaAdmin.Transactions"/>.</summary>
public sealed class TransactionAdmin
{
    private readonly ClusterClient cluster;

    internal TransactionAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>Returns the transactional ids of all coordinators.</summary>
    /// <exception cref="ArgumentException">The filter contains an unknown transaction state.</exception>
    public Task<IReadOnlyList<TransactionListing>> ListAsync(TransactionFilter? filter = null, CancellationToken cancellation = default)
    {
        var request = (filter ?? new TransactionFilter()).ToRequest();
        return cluster.AtAllAsync<IReadOnlyList<TransactionListing>>(
            async (connections, token) =>
            {
                var found = new List<TransactionListing>();
                foreach (var (node, connection) in connections)
                {
                    var response = await connection.SendAsync<ListTransactionsResponse>(request, token).ConfigureAwait(false);
                    KafkaException.ThrowIf(response.ErrorCode);
                    if (response.UnknownStateFilters.Count > 0)
                    {
                        throw new ArgumentException($"Unknown transaction state: {string.Join(", ", response.UnknownStateFilters)}");
                    }

                    found.AddRange(response.TransactionStates.Select(one => new TransactionListing(one.TransactionalId, one.ProducerId, one.TransactionState, node.NodeId)));
                }

                return found.OrderBy(static one => one.TransactionalId, StringComparer.Ordinal).ToArray();
            },
            cancellation);
    }

    /// <summary>Returns the coordinator's state for a transactional id.</summary>
    public Task<TransactionDescription> DescribeAsync(string transactionalId, CancellationToken cancellation = default) => cluster.AtCoordinatorAsync(
        transactionalId,
        CoordinatorKind.Transaction,
        async (connection, token) =>
        {
            var response = await connection.SendAsync<DescribeTransactionsResponse>(new DescribeTransactionsRequest { TransactionalIds = [transactionalId] }, token).ConfigureAwait(false);
            var state = response.TransactionStates.Single();
            KafkaAdmin.ThrowIfMoved(state.ErrorCode);
            return TransactionDescription.From(state, connection.Address.NodeId);
        },
        cancellation);

    /// <summary>Returns the active producers of the given partitions.</summary>
    /// <param name="brokerId">The broker to query; null for the partition leaders.</param>
    public Task<IReadOnlyList<PartitionProducers>> DescribeProducersAsync(
        IReadOnlyCollection<TopicPartition> partitions, int? brokerId = null, CancellationToken cancellation = default) => cluster.RetryAsync<IReadOnlyList<PartitionProducers>>(
        async token =>
        {
            var found = new List<PartitionProducers>();
            var asked = brokerId is { } id ? new() { [id] = [.. partitions] } : (await cluster.ByLeaderAsync(partitions, token).ConfigureAwait(false)).ToDictionary(one => one.Key.NodeId, one => one.Value);
            foreach (var (node, some) in asked)
            {
                var connection = await cluster.ConnectAsync(node, ConnectionPurpose.General, token).ConfigureAwait(false);
                found.AddRange(PartitionProducers.From(await connection.SendAsync<DescribeProducersResponse>(PartitionProducers.Request(some), token).ConfigureAwait(false)));
            }

            return brokerId is null && found.Find(one => one.Error == ErrorCode.NotLeaderOrFollower) is { } moved ? throw new KafkaException(moved.Error, $"{moved.Partition}") : found;
        },
        cancellation);

    /// <summary>
    /// Fences the producer of a transactional id and aborts its open transaction. Use it for a producer that has died
    /// or must be stopped. A new producer can then use the id without delay.
    /// </summary>
    public Task FenceAsync(string transactionalId, CancellationToken cancellation = default) => cluster.AtCoordinatorAsync(
        transactionalId,
        CoordinatorKind.Transaction,
        async (connection, token) =>
        {
            var request = new InitProducerIdRequest { TransactionalId = transactionalId, TransactionTimeoutMs = cluster.Options.RequestTimeoutMs };
            var response = await connection.SendAsync<InitProducerIdResponse>(request, token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode, $"transactional id {transactionalId}");
            return true;
        },
        cancellation);

    /// <summary>
    /// Aborts a hanging transaction in one partition, bypassing the coordinator. Using it on a transaction that the
    /// coordinator still tracks breaks that transaction's atomicity.
    /// </summary>
    /// <param name="producer">The producer, from <see cref="DescribeProducersAsync"/>.</param>
    public Task AbortAsync(TopicPartition partition, ActiveProducer producer, CancellationToken cancellation = default) => cluster.RetryAsync(
        async token =>
        {
            var leader = (await cluster.ByLeaderAsync([partition], token).ConfigureAwait(false)).Keys.Single();
            var connection = await cluster.ConnectAsync(leader, ConnectionPurpose.General, token).ConfigureAwait(false);
            var response = await connection.SendAsync<WriteTxnMarkersResponse>(producer.ToAbortMarker(partition), token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.Markers.Single().Topics.Single().Partitions.Single().ErrorCode, $"{partition}");
            return true;
        },
        cancellation);
}
