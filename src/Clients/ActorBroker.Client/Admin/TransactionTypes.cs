using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Selects the transactions that match all specified criteria.</summary>
public sealed record TransactionFilter
{
    /// <summary>Gets the states to match (see <see cref="TransactionListing.State"/>); empty for all.</summary>
    public IReadOnlyCollection<string> States { get; init; } = [];

    /// <summary>Gets the producer ids to match; empty for all.</summary>
    public IReadOnlyCollection<long> ProducerIds { get; init; } = [];

    /// <summary>
    /// Gets the duration in milliseconds that an open transaction must exceed; -1 for all. Requires Apache Kafka 3.8 or
    /// later.
    /// </summary>
    public long DurationMs { get; init; } = -1;

    /// <summary>
    /// Gets the regular expression that the whole transactional id must match; null for all. Requires Apache Kafka 4.1
    /// or later.
    /// </summary>
    public string? TransactionalIdPattern { get; init; }

    internal ListTransactionsRequest ToRequest() => new()
    {
        StateFilters = [.. States],
        ProducerIdFilters = [.. ProducerIds],
        DurationFilter = DurationMs,
        TransactionalIdPattern = TransactionalIdPattern,
    };
}

/// <summary>A summary of a transactional id.</summary>
/// <param name="State">Kafka's name of the state: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort.</param>
/// <param name="Coordinator">The broker id of the transaction coordinator.</param>
public sealed record TransactionListing(string TransactionalId, long ProducerId, string State, int Coordinator);

/// <summary>The coordinator's state for a transactional id.</summary>
/// <param name="Error">
/// <see cref="ErrorCode.TransactionalIdNotFound"/> if the id is unknown, in which case the other values are undefined.
/// </param>
/// <param name="TimeoutMs">The time in milliseconds after which the coordinator aborts an open transaction.</param>
/// <param name="StartTimeMs">The start time of the open transaction, in Unix milliseconds; -1 if none is open.</param>
/// <param name="Partitions">The partitions that contain records or offsets of the open transaction.</param>
public sealed record TransactionDescription(
    string TransactionalId, ErrorCode Error, int Coordinator, string State, long ProducerId, int ProducerEpoch, int TimeoutMs, long StartTimeMs, IReadOnlyList<TopicPartition> Partitions)
{
    internal static TransactionDescription From(DescribeTransactionsResponse.TransactionStateData state, int coordinator) => new(
        state.TransactionalId,
        state.ErrorCode,
        coordinator,
        state.TransactionState,
        state.ProducerId,
        state.ProducerEpoch,
        state.TransactionTimeoutMs,
        state.TransactionStartTimeMs,
        [.. state.Topics.SelectMany(topic => topic.Partitions.Select(partition => new TopicPartition(topic.Topic, partition)))]);
}

/// <summary>The active producers of a partition replica.</summary>
public sealed record PartitionProducers(TopicPartition Partition, ErrorCode Error, string? Message, IReadOnlyList<ActiveProducer> Producers)
{
    internal static DescribeProducersRequest Request(IEnumerable<TopicPartition> partitions) => new()
    {
        Topics = [.. partitions.GroupBy(partition => partition.Topic).Select(topic => new DescribeProducersRequest.TopicRequest
        {
            Name = topic.Key,
            PartitionIndexes = [.. topic.Select(partition => partition.Partition)],
        })],
    };

    internal static IEnumerable<PartitionProducers> From(DescribeProducersResponse response) => response.Topics.SelectMany(topic => topic.Partitions.Select(partition => new PartitionProducers(
        new TopicPartition(topic.Name, partition.PartitionIndex),
        partition.ErrorCode,
        partition.ErrorMessage,
        [.. partition.ActiveProducers.Select(producer => new ActiveProducer(
            producer.ProducerId, producer.ProducerEpoch, producer.LastSequence, producer.LastTimestamp, producer.CoordinatorEpoch, producer.CurrentTxnStartOffset))])));
}

/// <summary>The state of an idempotent or transactional producer in a partition.</summary>
/// <param name="LastSequence">The last sequence number written; -1 if there is none.</param>
/// <param name="LastTimestampMs">The timestamp of the last record, in Unix milliseconds; -1 if there is none.</param>
/// <param name="CoordinatorEpoch">
/// The epoch of the coordinator that completed the last transaction; -1 if there is none.
/// </param>
/// <param name="TransactionStartOffset">The first offset of the open transaction; -1 if none is open.</param>
public sealed record ActiveProducer(long ProducerId, int ProducerEpoch, int LastSequence, long LastTimestampMs, int CoordinatorEpoch, long TransactionStartOffset)
{
    internal WriteTxnMarkersRequest ToAbortMarker(TopicPartition partition) => new()
    {
        Markers =
        [
            new WriteTxnMarkersRequest.WritableTxnMarker
            {
                ProducerId = ProducerId,
                ProducerEpoch = (short)ProducerEpoch,
                CoordinatorEpoch = Math.Max(CoordinatorEpoch, 0),
                Topics = [new WriteTxnMarkersRequest.WritableTxnMarkerTopic { Name = partition.Topic, PartitionIndexes = [partition.Partition] }],
            },
        ],
    };
}
