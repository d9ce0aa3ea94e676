using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Services.Runtime;

/// <summary>Requests for single partitions, which the producer and the consumer do not offer. This class is thread-safe.</summary>
/// <remarks>Requests to a leader are retried until the timeout, and then fail with a <see cref="KafkaException"/>.</remarks>
internal sealed class PartitionClient : IAsyncDisposable
{
    private const int RequestTimeoutMs = 5000;
    private const int FetchBytes = 256 * 1024;
    private const short FetchVersionWithTopicIds = 13;

    private readonly ConsumerOptions options;
    private readonly ClusterClient cluster;

    public PartitionClient(Caller caller, string clientId, int timeoutMs)
    {
        options = new()
        {
            BootstrapServers = caller.BootstrapServers,
            Connect = caller.Connect,
            ClientId = clientId,
            RequestTimeoutMs = RequestTimeoutMs,
            ApiTimeoutMs = timeoutMs,
        };
        cluster = new(options, autoCreateTopics: false);
    }

    /// <summary>Returns a topic's partitions as one node knows them, in a single attempt; none if the topic is unknown.</summary>
    public async Task<IReadOnlyList<PartitionDescription>> DescribeAsync(int node, string topic, CancellationToken cancellation)
    {
        // The in-process transport connects by node id, so the host name appears only in messages.
        var address = new BrokerAddress(node, $"node-{node}", 0);
        var connection = await cluster.ConnectAsync(address, ConnectionPurpose.Coordinator, cancellation).ConfigureAwait(false);
        var request = new MetadataRequest { Topics = [new() { Name = topic }], AllowAutoTopicCreation = false };
        var response = await connection.SendAsync<MetadataResponse>(request, cancellation).ConfigureAwait(false);
        return ClusterSnapshot.From(response).Topics[topic].Partitions;
    }

    /// <summary>Looks up an offset of each partition, with read_committed. It is -1 if no record matches.</summary>
    public Task<Dictionary<TopicPartition, long>> ListOffsetsAsync(
        IEnumerable<TopicPartition> partitions, OffsetSpec spec, CancellationToken cancellation) =>
        ListOffsetsAsync(partitions, spec, readCommitted: true, cancellation);

    /// <summary>Looks up an offset of each partition. It is -1 if no record matches.</summary>
    public async Task<Dictionary<TopicPartition, long>> ListOffsetsAsync(
        IEnumerable<TopicPartition> partitions, OffsetSpec spec, bool readCommitted, CancellationToken cancellation)
    {
        var specs = partitions.ToDictionary(static partition => partition, _ => spec);
        var listings = await OffsetLookup.ListAsync(cluster, specs, readCommitted, cancellation).ConfigureAwait(false);
        foreach (var listing in listings)
        {
            KafkaException.ThrowIf(listing.Error, $"failed to look up an offset of {listing.Partition}");
        }

        return listings.ToDictionary(static listing => listing.Partition, static listing => listing.Offset);
    }

    /// <summary>Returns the last committed record below the end offset; null if the range has none.</summary>
    public async Task<ConsumeResult?> FindLastAsync(TopicPartition partition, long start, long end, CancellationToken cancellation)
    {
        // The log can end with transaction markers and aborted records.
        for (var distance = 1L; end > start; distance *= 8)
        {
            var (from, last) = (Math.Max(start, end - distance), default(ConsumeResult));
            for (var next = from; next < end;)
            {
                var (fetched, _) = await FetchAsync(partition, LogPosition.At(next), 0, cancellation).ConfigureAwait(false);
                while (fetched.TryNext(out var record) && record.Offset < end)
                {
                    last = record;
                }

                next = fetched.NextFetchOffset > next ? fetched.NextFetchOffset : end;
            }

            if (last is not null)
            {
                return last;
            }

            end = from;
        }

        return null;
    }

    /// <summary>Validates a position, as <see cref="PositionValidator.ValidateAsync"/> does.</summary>
    public async Task<LogPosition> ValidateAsync(TopicPartition partition, LogPosition position, CancellationToken cancellation)
    {
        var positions = new Dictionary<TopicPartition, LogPosition> { [partition] = position };
        return (await PositionValidator.ValidateAsync(cluster, positions, cancellation).ConfigureAwait(false))[partition];
    }

    /// <summary>Returns committed records from a position on, and the next position, which is lower if the log has diverged.</summary>
    /// <param name="waitMs">How long to wait for a record, up to a few seconds. Reads that wait share a connection, and take turns.</param>
    /// <exception cref="KafkaException">The read failed, as with <see cref="ErrorCode.OffsetOutOfRange"/>.</exception>
    public async Task<(List<ConsumeResult> Records, LogPosition Next)> ReadAsync(
        TopicPartition partition, LogPosition from, int waitMs, CancellationToken cancellation)
    {
        var (fetched, next) = await FetchAsync(partition, from, waitMs, cancellation).ConfigureAwait(false);
        List<ConsumeResult> records = [];
        while (fetched.TryNext(out var record))
        {
            records.Add(record);
        }

        return (records, next);
    }

    /// <summary>Makes a partition reject further batches of an idempotent producer in epoch 0, by writing a marker of epoch 1.</summary>
    public Task FenceProducerAsync(TopicPartition partition, long producerId, CancellationToken cancellation) => AtLeaderAsync(
        partition,
        ConnectionPurpose.General,
        async leader =>
        {
            var marker = new WriteTxnMarkersRequest.WritableTxnMarker
            {
                ProducerId = producerId,
                ProducerEpoch = 1,
                Topics = [new() { Name = partition.Topic, PartitionIndexes = [partition.Partition] }],
            };
            var response = await leader.SendAsync<WriteTxnMarkersResponse>(new WriteTxnMarkersRequest { Markers = [marker] }, cancellation)
                .ConfigureAwait(false);
            KafkaException.ThrowIf(response.Markers[0].Topics[0].Partitions[0].ErrorCode, $"failed to fence a producer of {partition}");
            return true;
        },
        cancellation);

    public Task<long> NewProducerIdAsync(CancellationToken cancellation) => cluster.RetryAsync(
        async token =>
        {
            var request = new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = int.MaxValue };
            var connection = await cluster.ConnectAnyAsync(token).ConfigureAwait(false);
            var response = await connection.SendAsync<InitProducerIdResponse>(request, token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode, "failed to get a producer id");
            return response.ProducerId;
        },
        cancellation);

    /// <summary>Appends a batch with acks=all, and returns the milliseconds for which the caller's quota requires a pause.</summary>
    public Task<int> ProduceAsync(TopicPartition partition, byte[] batch, CancellationToken cancellation) =>
        ProduceAsync(partition, batch, null, cancellation);

    /// <inheritdoc cref="ProduceAsync(TopicPartition, byte[], CancellationToken)"/>
    /// <param name="sending">Is called before each attempt.</param>
    public async Task<int> ProduceAsync(TopicPartition partition, byte[] batch, Action? sending, CancellationToken cancellation) =>
        (await AppendAsync(partition, batch, sending, cancellation).ConfigureAwait(false)).ThrottleMs;

    /// <summary>Produces a batch with acks=all, and also returns the offset of its first record.</summary>
    public Task<(long BaseOffset, int ThrottleMs)> AppendAsync(
        TopicPartition partition, byte[] batch, Action? sending, CancellationToken cancellation) => AtLeaderAsync(
        partition,
        ConnectionPurpose.General,
        async leader =>
        {
            sending?.Invoke();
            var data = new ProduceRequest.PartitionProduceData { Index = partition.Partition, Records = new MemoryRecords(batch) };
            var request = new ProduceRequest
            {
                Acks = (short)Acks.All,
                TimeoutMs = RequestTimeoutMs,
                TopicData = [new() { Name = partition.Topic, PartitionData = [data] }],
            };
            var response = await leader.SendAsync<ProduceResponse>(request, cancellation).ConfigureAwait(false);
            var result = response.Responses[0].PartitionResponses[0];
            KafkaException.ThrowIf(
                result.ErrorCode, $"failed to write to {partition}: {result.ErrorMessage ?? result.ErrorCode.Message()}");
            return (result.BaseOffset, response.ThrottleTimeMs);
        },
        cancellation);

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    private Task<(FetchedRecords Records, LogPosition Next)> FetchAsync(
        TopicPartition partition, LogPosition from, int waitMs, CancellationToken cancellation) => AtLeaderAsync(
        partition,
        waitMs > 0 ? ConnectionPurpose.Fetch : ConnectionPurpose.General,
        async leader =>
        {
            var (topicId, epoch, offset) = from;

            // Only the leader of the named epoch responds, so its epoch is valid for a position that has none.
            var currentEpoch = epoch < 0 ? cluster.Snapshot.LeaderEpochOf(partition) : LogPosition.NoEpoch;
            var wanted = new FetchRequest.FetchPartition
            {
                Partition = partition.Partition,
                FetchOffset = offset,
                CurrentLeaderEpoch = currentEpoch,
                LastFetchedEpoch = epoch,
                PartitionMaxBytes = FetchBytes,
            };
            var request = new FetchRequest
            {
                IsolationLevel = 1,
                MaxWaitMs = waitMs,
                MinBytes = waitMs > 0 ? 1 : 0,
                Topics = [new() { Topic = partition.Topic, TopicId = topicId, Partitions = [wanted] }],
            };
            var version = topicId == Guid.Empty ? leader.Versions.Choose(ApiKey.Fetch) : FetchVersionWithTopicIds;
            var data = (await leader.SendAsync<FetchResponse>(request, version, cancellation, waitMs).ConfigureAwait(false))
                .Responses.FirstOrDefault()?.Partitions.FirstOrDefault()
                ?? throw new KafkaException(ErrorCode.ThrottlingQuotaExceeded, $"the read of {partition} was throttled");
            KafkaException.ThrowIf(data.ErrorCode, $"failed to read {partition} at offset {offset}");
            var bytes = data.Records is not { } batches ? default : batches.TryGetMemory(out var memory) ? memory : batches.ToArray();
            var records = new FetchedRecords(partition, bytes, offset, data.AbortedTransactions, options);
            LogPosition next = data.DivergingEpoch is { EndOffset: >= 0 } end ? new(topicId, end.Epoch, Math.Min(offset, end.EndOffset))
                : records.NextFetchOffset > offset ? new(topicId, records.LastLeaderEpoch, records.NextFetchOffset)
                : new(topicId, Math.Max(epoch, currentEpoch), offset);
            return (records, next);
        },
        cancellation);

    private Task<T> AtLeaderAsync<T>(
        TopicPartition partition, ConnectionPurpose purpose, Func<BrokerConnection, Task<T>> send, CancellationToken cancellation) =>
        cluster.RetryAsync(
            async token =>
            {
                await cluster.GetTopicAsync(partition.Topic, token).ConfigureAwait(false);
                var leader = cluster.Snapshot.LeaderOf(partition.Topic, partition.Partition)
                    ?? throw new KafkaException(ErrorCode.LeaderNotAvailable, $"{partition} has no leader");
                return await send(await cluster.ConnectAsync(leader, purpose, token).ConfigureAwait(false)).ConfigureAwait(false);
            },
            cancellation);
}
