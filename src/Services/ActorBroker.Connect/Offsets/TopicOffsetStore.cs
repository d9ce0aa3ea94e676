using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Connect.Offsets;

/// <summary>Source offsets in a compacted topic. Each read continues where the previous one ended.</summary>
internal sealed class TopicOffsetStore(string topic, ConsumerOptions reading, ProducerOptions writing, TimeProvider time)
    : ISourceOffsetStore
{
    private const int BatchRecords = 1000;
    private const int WaitMs = 100;

    private readonly SemaphoreSlim gate = new(1);
    private readonly KafkaAdmin admin = new(reading);
    private readonly Lazy<KafkaProducer> producer = new(() => new KafkaProducer(writing));
    private readonly Dictionary<string, (string Value, long TimestampMs)> values = [];
    private readonly Dictionary<TopicPartition, long> positions = [];
    private Guid topicId;

    public string? TopicId => topicId == Guid.Empty ? null : topicId.ToString("N");

    /// <summary>Reads to the end of the log. An open transaction delays it, because committed offsets may follow (KIP-618).</summary>
    public Task<IReadOnlyList<OffsetRecord>> ReadAsync(CancellationToken cancellation) => ReadAsync(stableOnly: false, cancellation);

    /// <summary>Reads up to the first open transaction, so that a task that fails over has little left to read.</summary>
    public async Task PrefetchAsync(CancellationToken cancellation)
    {
        // If the topic is replaced meanwhile, its end is never reached.
        using var timeout = time.Timeout(reading.ApiTimeoutMs, cancellation);
        await ReadAsync(stableOnly: true, timeout.Token);
    }

    public Task WriteAsync(IReadOnlyList<OffsetRecord> records, CancellationToken cancellation) =>
        Task.WhenAll(records.Select(record => producer.Value.ProduceAsync(new(topic, record.Key, record.Value), cancellation)));

    public async ValueTask DisposeAsync()
    {
        admin.Dispose();
        if (producer.IsValueCreated)
        {
            await producer.Value.CloseAsync(new CancellationToken(canceled: true));
        }
    }

    private async Task<IReadOnlyList<OffsetRecord>> ReadAsync(bool stableOnly, CancellationToken cancellation)
    {
        var description = await DescribeAsync(cancellation);
        var latest = description.Partitions.ToDictionary(one => new TopicPartition(topic, one.Partition), static _ => OffsetSpec.Latest);
        var ends = (await admin.ListOffsetsAsync(latest, stableOnly, cancellation)).ToList();
        ends.ForEach(static end => KafkaException.ThrowIf(end.Error, $"failed to find the end of {end.Partition}"));
        await gate.WaitAsync(cancellation);
        try
        {
            if (topicId != description.TopicId)
            {
                topicId = description.TopicId;
                values.Clear();
                positions.Clear();
            }

            ends.RemoveAll(end => end.Offset <= positions.GetValueOrDefault(end.Partition));
            if (ends.Count > 0)
            {
                await CatchUpAsync(ends, cancellation);
            }

            var oldestFirst = values.OrderBy(static one => one.Value.TimestampMs);
            return [.. oldestFirst.Select(static one => new OffsetRecord(one.Key, one.Value.Value))];
        }
        finally
        {
            gate.Release();
        }
    }

    /// <summary>Retries for an unknown topic. Taking stale metadata for an empty store would restart sources from the beginning.</summary>
    private async Task<TopicDescription> DescribeAsync(CancellationToken cancellation)
    {
        var deadline = time.NowMs() + reading.ApiTimeoutMs;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var description = (await admin.DescribeTopicsAsync([topic], cancellation))[0];
                KafkaException.ThrowIf(description.Error, $"failed to describe the offsets topic {topic}");
                return description;
            }
            catch (KafkaException error) when (error.IsRetriable && time.NowMs() < deadline)
            {
                await Task.Delay(reading.RetryPause(attempt), time, cancellation);
            }
        }
    }

    private async Task CatchUpAsync(List<OffsetListing> ends, CancellationToken cancellation)
    {
        await using var consumer = new KafkaConsumer(reading);
        consumer.Assign(ends.ToDictionary(static end => end.Partition, end => positions.GetValueOrDefault(end.Partition)));
        var records = new List<ConsumeResult>();
        while (ends.Exists(end => positions.GetValueOrDefault(end.Partition) < end.Offset))
        {
            cancellation.ThrowIfCancellationRequested();
            if (records.Count < BatchRecords)
            {
                await consumer.WaitForRecordsAsync(WaitMs, cancellation);
            }

            records.Clear();
            consumer.Drain(records, BatchRecords);
            records.ForEach(Apply);
            ends.ForEach(end => positions[end.Partition] = consumer.PositionOf(end.Partition) ?? 0);
        }
    }

    private void Apply(ConsumeResult record)
    {
        if (record.KeyText is not { } key)
        {
            return;
        }

        if (record.ValueText is { Length: > 0 } value)
        {
            values[key] = (value, record.TimestampMs);
        }
        else
        {
            values.Remove(key);
        }
    }
}
