using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Protocol;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>Reaches any Kafka cluster through ordinary clients, without a consumer group.</summary>
/// <param name="buffers">Pays for the records that cursors fetch ahead, unless the query has leased their memory.</param>
internal sealed class SqlKafkaTopics(ClientOptions client, SqlLimits limits, MemoryHolder? buffers = null) : ISqlTopics
{
    private const int FetchBytes = 4 << 20;
    private const int MaxRecordBytes = 16 << 20;

    public async Task<IEnumerable<string>> ListAsync(CancellationToken cancellation)
    {
        using var admin = new KafkaAdmin(client);
        return (await admin.ListTopicsAsync(cancellation: cancellation)).Select(static topic => topic.Name);
    }

    public async Task<SqlTopicSpec?> DescribeAsync(string topic, CancellationToken cancellation)
    {
        using var admin = new KafkaAdmin(client);
        var found = (await admin.DescribeTopicsAsync([topic], cancellation))[0];
        if (found.Error is ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException)
        {
            return null;
        }

        KafkaException.ThrowIf(found.Error, $"failed to describe topic {topic}");
        return new(topic, found.Partitions.Count, (short)found.Partitions[0].Replicas.Count, new Dictionary<string, string>());
    }

    public async Task<SqlOffsetRange[]> GetRangesAsync(IReadOnlyDictionary<TopicPartition, long?> fromMs, CancellationToken cancellation)
    {
        using var admin = new KafkaAdmin(client);
        var ends = await ListOffsetsAsync(static _ => OffsetSpec.Latest);
        var starts = await ListOffsetsAsync(static timeMs => timeMs is { } ms ? OffsetSpec.ForTimestamp(ms) : OffsetSpec.Earliest);
        return [.. fromMs.Keys.Select(key => new SqlOffsetRange(key, starts[key] < 0 ? ends[key] : starts[key], ends[key]))];

        async Task<Dictionary<TopicPartition, long>> ListOffsetsAsync(Func<long?, OffsetSpec> specOf)
        {
            var specs = fromMs.ToDictionary(static entry => entry.Key, entry => specOf(entry.Value));
            var found = await admin.ListOffsetsAsync(specs, readCommitted: true, cancellation);
            foreach (var listing in found)
            {
                KafkaException.ThrowIf(listing.Error, $"failed to look up the offsets of {listing.Partition}");
            }

            return found.ToDictionary(static listing => listing.Partition, static listing => listing.Offset);
        }
    }

    public async Task CreateAsync(NewTopic topic, string? source, CancellationToken cancellation)
    {
        using var admin = new KafkaAdmin(client);
        var described = source is null
            ? null
            : (await admin.DescribeConfigsAsync([ConfigResource.Topic(source)], cancellation: cancellation))[0];
        if (described is { Error: not ErrorCode.TopicAuthorizationFailed })
        {
            KafkaException.ThrowIf(described.Error, $"failed to read the settings of topic {source}");
        }

        var entries = described?.Entries ?? [];

        // Copies keep their timestamps, so the default retention could delete them at once. Compaction is not inherited,
        // because a query can change or repeat keys.
        var configs = entries
            .Where(static entry => entry is
                { Source: ConfigSource.TopicConfig, Name: "retention.ms" or "retention.bytes" or "max.message.bytes" })
            .ToDictionary(static entry => entry.Name, static entry => entry.Value);
        if (entries.Any(static entry => entry is { Name: "cleanup.policy", Value: "compact" or "" }))
        {
            configs["retention.ms"] = configs["retention.bytes"] = "-1";
        }

        var result = (await admin.CreateTopicsAsync([topic with { Configs = configs }], cancellation: cancellation))[0];
        KafkaException.ThrowIf(result.Error, $"failed to create topic {topic.Name}: {result.Message}");
    }

    public ISqlCursor OpenCursor(IReadOnlyList<SqlOffsetRange> ranges)
    {
        var consumer = new KafkaConsumer(new()
        {
            BootstrapServers = client.BootstrapServers,
            Security = client.Security,
            Connect = client.Connect,
            ClientId = client.ClientId,
            RequestTimeoutMs = client.RequestTimeoutMs,
            ApiTimeoutMs = client.ApiTimeoutMs,
            ReceiveBufferBytes = -1,
            PushMetrics = false,
            AllowAutoCreateTopics = false,
            ReadCommitted = true,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            FetchMaxBytes = FetchBytes,
            Memory = buffers,

            // Each partition buffers two fetches. A tight total would starve the partition that a merge waits for.
            QueuedMaxBytes = Math.Min(limits.MaxReadAheadBytes, Math.Max(4 * FetchBytes, limits.QueryMemory.Value / 4)),
            BackloggedFetchMaxWaitMs = 10,
            MaxPartitionFetchBytes = Math.Clamp(FetchBytes / Math.Max(1, ranges.Count), 16 << 10, 1 << 20),
            MaxDecompressedBatchBytes = (int)Math.Clamp(limits.QueryMemory.Value, MaxRecordBytes, 1 << 30),
        });
        consumer.AddPartitions(ranges.Select(static range => (range.Partition, range.Start)));
        return new ConsumerCursor(consumer);
    }

    public ISqlProducer OpenProducer() => new OrderedProducer(new(new()
    {
        BootstrapServers = client.BootstrapServers,
        Security = client.Security,
        Connect = client.Connect,
        ClientId = client.ClientId,
        RequestTimeoutMs = client.RequestTimeoutMs,
        ApiTimeoutMs = client.ApiTimeoutMs,
        PushMetrics = false,
        AllowAutoCreateTopics = false,
        MaxRequestBytes = MaxRecordBytes,
    }));

    private sealed class ConsumerCursor(KafkaConsumer consumer) : ISqlCursor
    {
        public (long Position, long? End) Read(TopicPartition partition, List<ConsumeResult> records)
        {
            var (position, end) = consumer.Drain(partition, records, maxCount: 500);
            return (position.Offset, end);
        }

        public void Remove(TopicPartition partition) => consumer.RemovePartitions([partition]);

        public Task WaitAsync(CancellationToken cancellation) => consumer.WaitForRecordsAsync(timeoutMs: 200, cancellation);

        public ValueTask DisposeAsync() => consumer.DisposeAsync();
    }

    private sealed class OrderedProducer(KafkaProducer producer) : ISqlProducer
    {
        public Task ProduceAsync(ProducerRecord record, CancellationToken cancellation) =>
            producer.ProduceAsync(record, cancellation).WaitAsync(cancellation);

        // Callers await their records, so anything still buffered belongs to a failed or cancelled statement.
        public async ValueTask DisposeAsync() =>
            await producer.CloseAsync(new(canceled: true)).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
