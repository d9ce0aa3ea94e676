using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Backup;

/// <summary>Reads and writes whole record batches, which the consumer and producer do not expose.</summary>
internal sealed class BatchClient(ClientOptions options) : IDisposable
{
    private const int FetchBytes = 1024 * 1024;

    /// <summary>Gets the services of a cluster that has the default names.</summary>
    public static Inventory DefaultInventory { get; } = Inventory.Of(new BrokerOptions());

    /// <inheritdoc cref="ClientOptions.UtcNow"/>
    public DateTimeOffset UtcNow => options.UtcNow;

    public KafkaAdmin Admin { get; } = new(options);

    public ClusterClient Cluster { get; } = new(options, autoCreateTopics: false);

    public async Task<Dictionary<TopicPartition, long>> OffsetsAsync(
        IEnumerable<TopicPartition> partitions, OffsetSpec spec, CancellationToken cancellation)
    {
        var offsets = await Admin.ListOffsetsAsync(partitions.ToDictionary(static key => key, _ => spec), false, cancellation);
        foreach (var offset in offsets)
        {
            KafkaException.ThrowIf(offset.Error, $"Failed to list the offsets of {offset.Partition}.");
        }

        return offsets.ToDictionary(static offset => offset.Partition, static offset => offset.Offset);
    }

    /// <returns>Null if the broker is Kafka's or an older release, or the principal lacks DescribeConfigs on the cluster.</returns>
    public async Task<Inventory?> TryReadInventoryAsync(CancellationToken cancellation) =>
        await TryReadBrokerEntryAsync(InventoryEntry.Name, cancellation) is { } json ? InventoryEntry.Parse(json) : null;

    /// <inheritdoc cref="TryReadInventoryAsync"/>
    public async Task<string?> TryReadBrokerEntryAsync(string name, CancellationToken cancellation) =>
        (await Admin.DescribeConfigsAsync([new(ConfigResourceType.Broker, "")], [name], cancellation: cancellation))
        .SelectMany(static broker => broker.Entries).FirstOrDefault(entry => entry.Name == name)?.Value;

    /// <summary>Fetches at least one batch at an offset below the high watermark, including open and aborted transactions.</summary>
    public async Task<(ReadOnlyMemory<byte> Batches, long HighWatermark)> FetchAsync(
        TopicPartition partition, Guid topicId, long offset, CancellationToken cancellation)
    {
        var wanted = new FetchRequest.FetchPartition
        {
            Partition = partition.Partition, FetchOffset = offset, PartitionMaxBytes = FetchBytes,
        };
        var request = new FetchRequest { Topics = [new() { Topic = partition.Topic, TopicId = topicId, Partitions = [wanted] }] };
        return await AtLeaderAsync(partition, SendAsync, cancellation);

        async Task<(ReadOnlyMemory<byte>, long)> SendAsync(BrokerConnection leader)
        {
            var response = await leader.SendAsync<FetchResponse>(request, cancellation);
            while (response is { ThrottleTimeMs: > 0, Responses: [] })
            {
                await Task.Delay(response.ThrottleTimeMs, cancellation);
                response = await leader.SendAsync<FetchResponse>(request, cancellation);
            }

            var data = response.Responses.FirstOrDefault()?.Partitions.FirstOrDefault();
            KafkaException.ThrowIf(data?.ErrorCode ?? response.ErrorCode, $"Failed to read {partition} at offset {offset}.");
            return data?.Records is { Size: > 0 } records
                ? (records.TryGetMemory(out var memory) ? memory : records.ToArray(), data.HighWatermark)
                : throw new KafkaException(ErrorCode.OffsetNotAvailable, $"The leader of {partition} has no records at offset {offset}.");
        }
    }

    /// <summary>Returns the end offset of a leader epoch, or -1 if the leader does not know it.</summary>
    public Task<long> EndOfEpochAsync(TopicPartition partition, int epoch, CancellationToken cancellation) => AtLeaderAsync(
        partition,
        async leader =>
        {
            var request = new OffsetForLeaderEpochRequest
            {
                ReplicaId = -1,
                Topics = [new() { Topic = partition.Topic, Partitions = [new() { Partition = partition.Partition, LeaderEpoch = epoch }] }],
            };
            var result = (await leader.SendAsync<OffsetForLeaderEpochResponse>(request, cancellation)).Topics[0].Partitions[0];
            KafkaException.ThrowIf(result.ErrorCode, $"Failed to check {partition} for truncation.");
            return result.EndOffset;
        },
        cancellation);

    public Task<long> NewProducerIdAsync(CancellationToken cancellation) => Cluster.RetryAsync(
        async token =>
        {
            var request = new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = int.MaxValue };
            var response = await (await Cluster.ConnectAnyAsync(token)).SendAsync<InitProducerIdResponse>(request, token);
            KafkaException.ThrowIf(response.ErrorCode, "Failed to get a producer id.");
            return response.ProducerId;
        },
        cancellation);

    /// <summary>Appends a batch with acks=all and returns its base offset.</summary>
    public Task<long> ProduceAsync(TopicPartition partition, byte[] batch, CancellationToken cancellation) => AtLeaderAsync(
        partition,
        async leader =>
        {
            var data = new ProduceRequest.PartitionProduceData { Index = partition.Partition, Records = new MemoryRecords(batch) };
            var request = new ProduceRequest
            {
                Acks = -1, TimeoutMs = options.RequestTimeoutMs, TopicData = [new() { Name = partition.Topic, PartitionData = [data] }],
            };
            var result = (await leader.SendAsync<ProduceResponse>(request, cancellation)).Responses[0].PartitionResponses[0];
            KafkaException.ThrowIf(
                result.ErrorCode, $"Failed to write to {partition}: {result.ErrorMessage ?? result.ErrorCode.Message()}");
            return result.BaseOffset;
        },
        cancellation);

    public async Task<BrokerConnection> ConnectLeaderAsync(TopicPartition partition, CancellationToken cancellation) =>
        await Cluster.ConnectAsync(
            (await Cluster.ByLeaderAsync([partition], cancellation)).Keys.Single(), ConnectionPurpose.Fetch, cancellation);

    public void Dispose()
    {
        Admin.Dispose();
        Cluster.Dispose();
    }

    private Task<T> AtLeaderAsync<T>(TopicPartition partition, Func<BrokerConnection, Task<T>> send, CancellationToken cancellation) =>
        Cluster.RetryAsync(async token => await send(await ConnectLeaderAsync(partition, token)), cancellation);
}
