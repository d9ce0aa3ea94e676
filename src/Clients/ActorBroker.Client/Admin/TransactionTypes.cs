using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Which transactions are listed: those to which everything applies that is given.</summary>
public sealed record TransactionFilter
{
    /// <summary>As <see cref="TransactionListing.State"/>; empty for all.</summary>
    public IReadOnlyCollection<string> States { get; init; } = [];

    /// <summary>Empty for all.</summary>
    public IReadOnlyCollection<long> ProducerIds { get; init; } = [];

    /// <summary>Only transactions that have been open for longer, in milliseconds; -1 for all. Needs Apache Kafka 3.8.</summary>
    public long DurationMs { get; init; } = -1;

    /// <summary>A regular expression for the whole transactional id; null for all. Needs Apache Kafka 4.1.</summary>
    public string? TransactionalIdPattern { get; init; }

    internal ListTransactionsRequest ToRequest() => new()
    {
        StateFilters = [.. States],
        ProducerIdFilters = [.. ProducerIds],
        DurationFilter = DurationMs,
        TransactionalIdPattern = TransactionalIdPattern,
    };
}

/// <summary>A transactional id as its list shows it.</summary>
/// <param name="State">Kafka's name of the state: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort.</param>
/// <param name="Coordinator">The broker that coordinates it.</param>
public sealed record TransactionListing(string TransactionalId, long ProducerId, string State, int Coordinator);

/// <summary>What the coordinator knows of a transactional id.</summary>
/// <param name="Error"><see cref="ErrorCode.TransactionalIdNotFound"/> when there is none; the rest says nothing then.</param>
/// <param name="TimeoutMs">After this time the coordinator aborts an open transaction.</param>
/// <param name="StartTimeMs">When the open transaction began, milliseconds since 1970; -1 when none is open.</param>
/// <param name="Partitions">Those with records or offsets of the open transaction.</param>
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

/// <summary>The producers that a replica of a partition remembers.</summary>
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

/// <summary>A producer with sequence numbers, or with a transaction, as a partition remembers it.</summary>
/// <param name="LastSequence">-1 when it has written none.</param>
/// <param name="LastTimestampMs">Of its last record, milliseconds since 1970; -1 when there is none.</param>
/// <param name="CoordinatorEpoch">Of the coordinator that ended its last transaction; -1 when there was none.</param>
/// <param name="TransactionStartOffset">Where its open transaction begins; -1 when none is open.</param>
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
