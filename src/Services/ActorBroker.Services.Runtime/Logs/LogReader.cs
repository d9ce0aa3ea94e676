using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Services.Runtime.Logs;

/// <summary>Reads committed records as a caller, from positions that the service or its client stores. Not thread-safe.</summary>
/// <remarks>
/// It continues where a truncated log diverges, at the start of a recreated topic, and after deleted records, and reports each of these.
/// </remarks>
/// <param name="onBreak">Replaces <see cref="Caller.Report"/>. It is called on any thread, and must not block.</param>
/// <param name="memory">Pays for the buffered records, unless the reader's owner does.</param>
internal sealed class LogReader(
    ServiceContext context, Caller caller, string clientId, int timeoutMs, Action<LogBreak>? onBreak = null, MemoryHolder? memory = null)
    : IAsyncDisposable
{
    public const int BufferBytes = 1 << 20;
    private const int RequestTimeoutMs = 5000;

    private readonly Dictionary<TopicPartition, LogPosition> positions = [];
    private readonly KafkaConsumer consumer = new(new ConsumerOptions
    {
        BootstrapServers = caller.BootstrapServers,
        Connect = caller.Connect,
        ClientId = clientId,
        PushMetrics = false,
        AllowAutoCreateTopics = false,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        ReadCommitted = true,
        ApiTimeoutMs = timeoutMs,
        RequestTimeoutMs = RequestTimeoutMs,
        BufferLimit = static () => BufferBytes,
        OnBreak = onBreak,
        Memory = memory,
    });

    /// <summary>Gets the positions after the records that have been returned.</summary>
    public IReadOnlyDictionary<TopicPartition, LogPosition> Positions => positions;

    /// <summary>Validates the positions of further partitions, and starts to read them.</summary>
    /// <exception cref="KafkaException">A partition is unavailable.</exception>
    public async Task AddAsync(IEnumerable<KeyValuePair<TopicPartition, LogPosition>> starts, CancellationToken cancellation)
    {
        var local = starts.ToDictionary(static start => start.Key, start => context.Localize(start.Key, start.Value));
        foreach (var (partition, position) in await consumer.ResumeAsync(local, cancellation).ConfigureAwait(true))
        {
            positions[partition] = position;
        }
    }

    /// <summary>Returns the next records, or none after the timeout. Those of one partition come from one log, in order.</summary>
    /// <exception cref="KafkaException">A retry cannot overcome the error, as with a missing permission.</exception>
    public async Task<List<ConsumeResult>> PollAsync(int maxCount, int waitMs, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        List<ConsumeResult> records = [];
        var deadline = context.Time.NowMs() + waitMs;
        consumer.Drain(records, maxCount);
        while (records is [] && deadline - context.Time.NowMs() is > 0 and var remainingMs)
        {
            // Positions change only in the caller's synchronization context.
            await consumer.WaitForRecordsAsync((int)remainingMs, cancellation).ConfigureAwait(true);
            consumer.Drain(records, maxCount);
        }

        foreach (var partition in records.Select(static record => record.Partition).Distinct())
        {
            positions[partition] = consumer.FindConsumed(partition)!.Value;
        }

        // Transaction markers, aborted records and deleted records must not look unread.
        foreach (var partition in records is [] ? positions.Keys.ToList() : [])
        {
            positions[partition] = consumer.FindPosition(partition) is { } found && found.TopicId != Guid.Empty
                ? found
                : positions[partition];
        }

        return records;
    }

    /// <summary>Returns the position after a record of the last poll.</summary>
    public LogPosition After(ConsumeResult record) => positions[record.Partition].MoveTo(record.Offset + 1);

    public ValueTask DisposeAsync() => consumer.DisposeAsync();
}
