using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Azure.Hubs;

/// <summary>Reads the committed records of one partition, or of all. Use it only in the connection's mailbox.</summary>
/// <param name="onlyPartition">Null for all partitions, including those that are added later.</param>
internal sealed class HubReader(Hub hub, TopicPartition? onlyPartition, EventSelector selector) : IAsyncDisposable
{
    private const int BufferBytes = 1 << 20;
    private const int RequestTimeoutMs = 5000;

    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<TopicPartition, long> positions = [];

    /// <summary>The partitions that have not reached a start time yet.</summary>
    private readonly HashSet<TopicPartition> early = [];

    private KafkaConsumer? consumer;

    /// <summary>Resolves the position, so that the latest one includes every event that is sent afterwards.</summary>
    /// <exception cref="ConditionException">The position is beyond the end.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        var partitions = ListPartitions();
        var starts = await hub.Client.ListOffsetsAsync(partitions, OffsetSpec.Earliest, cancellation);
        var ends = selector.Start == EventStart.Earliest ? starts : await ListEndsAsync(cancellation);
        var times = selector.Start == EventStart.Time
            ? await hub.Client.ListOffsetsAsync(partitions, OffsetSpec.ForTimestamp(selector.From), cancellation)
            : ends;
        foreach (var partition in partitions)
        {
            positions[partition] = selector.Start switch
            {
                EventStart.Earliest => starts[partition],
                EventStart.Offset when selector.From <= ends[partition] => selector.From,
                EventStart.Offset => throw new ConditionException(
                    Conditions.ArgumentError,
                    $"The supplied position is invalid: it starts at offset {selector.From} of {partition}. The last offset in the " +
                    $"system is '{ends[partition] - 1}'. If the hub was recreated, delete the readers' checkpoints."),
                _ => times[partition] >= 0 ? times[partition] : ends[partition],
            };
        }

        early.UnionWith(selector.Start == EventStart.Time ? partitions : []);
        SkipDeleted(starts);
        consumer = CreateConsumer();
        consumer.Assign(positions);
    }

    public Task<Dictionary<TopicPartition, long>> ListEndsAsync(CancellationToken cancellation) =>
        hub.Client.ListOffsetsAsync(ListPartitions(), OffsetSpec.Latest, cancellation);

    public bool HasReached(Dictionary<TopicPartition, long> ends) => ends.All(end => positions.GetValueOrDefault(end.Key) >= end.Value);

    /// <summary>Waits briefly for records, and adds them to a list.</summary>
    public async Task PollAsync(List<ConsumeResult> records, int maxCount, CancellationToken cancellation)
    {
        try
        {
            await AddPartitionsAsync(cancellation);
            await ConsumeAsync(records, maxCount, cancellation);
        }
        catch (KafkaException error) when (error.Error == ErrorCode.OffsetOutOfRange)
        {
            if (!SkipDeleted(await hub.Client.ListOffsetsAsync(positions.Keys, OffsetSpec.Earliest, cancellation)))
            {
                throw new ConditionException(Conditions.ArgumentError, $"The reader is beyond the end of the log: {error.Message}");
            }

            consumer!.Assign(positions);
        }
    }

    public ValueTask DisposeAsync() => consumer?.DisposeAsync() ?? ValueTask.CompletedTask;

    private TopicPartition[] ListPartitions() => onlyPartition is { } only
        ? [only]
        : [.. Enumerable.Range(0, hub.PartitionCount).Select(index => new TopicPartition(hub.Topic, index))];

    private KafkaConsumer CreateConsumer() => new(new ConsumerOptions
    {
        BootstrapServers = hub.User.Caller.BootstrapServers,
        Connect = hub.User.Caller.Connect,
        ClientId = Hub.ClientId,
        PushMetrics = false,
        AllowAutoCreateTopics = false,
        AutoOffsetReset = AutoOffsetReset.None,
        ReadCommitted = true,
        RequestTimeoutMs = RequestTimeoutMs,
        FetchMaxBytes = BufferBytes,
        QueuedMaxBytes = BufferBytes,
    });

    private async Task ConsumeAsync(List<ConsumeResult> records, int maxCount, CancellationToken cancellation)
    {
        for (var (count, bytes) = (0, 0L); count < maxCount && bytes < BufferBytes; count++)
        {
            if (await consumer!.ConsumeAsync(count == 0 ? PollTimeout : TimeSpan.Zero, cancellation) is not { } record)
            {
                // Transaction markers and aborted records must not look unread.
                positions.Keys.ToList().ForEach(partition => positions[partition] = consumer.PositionOf(partition) ?? positions[partition]);
                return;
            }

            positions[record.Partition] = record.Offset + 1;
            bytes += record.Value?.Length ?? 0;
            if (!early.Contains(record.Partition) || (record.TimestampMs >= selector.From && early.Remove(record.Partition)))
            {
                records.Add(record);
            }
        }
    }

    private async Task AddPartitionsAsync(CancellationToken cancellation)
    {
        if (onlyPartition is null && hub.PartitionCount > positions.Count)
        {
            var added = await hub.Client.ListOffsetsAsync(ListPartitions().Except(positions.Keys), OffsetSpec.Earliest, cancellation);
            added.ToList().ForEach(start => positions.Add(start.Key, start.Value));
            early.UnionWith(selector.Start == EventStart.Time ? added.Keys : []);
            consumer!.Assign(positions);
        }
    }

    /// <summary>Continues at the oldest event, because the SDKs' processors cannot recover from an error about their checkpoint.</summary>
    private bool SkipDeleted(Dictionary<TopicPartition, long> starts)
    {
        var behind = starts.Where(start => positions[start.Key] < start.Value).ToList();
        foreach (var (partition, start) in behind)
        {
            var logger = hub.User.Context.Loggers.CreateLogger(HubTrace.Category);
            HubTrace.EventsDeleted(logger, hub.User.Caller.Principal, positions[partition], start - 1, partition);
            positions[partition] = start;
        }

        return behind.Count > 0;
    }
}
