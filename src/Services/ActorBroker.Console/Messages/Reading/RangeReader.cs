using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>The offsets from <paramref name="Begin"/> up to, and without, <paramref name="End"/>.</summary>
internal readonly record struct OffsetRange(long Begin, long End);

/// <summary>Reads parts of partitions with a consumer of its own, which fetches little ahead.</summary>
internal sealed class RangeReader : IAsyncDisposable
{
    /// <summary>How long nothing may come before the positions are looked at: the end of a partition may have no records, only marks of transactions.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(20);

    /// <summary>A fetch that runs ahead beyond the last record must not keep the next range waiting. In milliseconds.</summary>
    private const int FetchMaxWaitMs = 5;

    private readonly KafkaConsumer consumer;
    private readonly Dictionary<TopicPartition, OffsetRange> left = [];

    public RangeReader(ClientOptions access, bool readCommitted = false) =>
        consumer = new KafkaConsumer(Options(access, FetchMaxWaitMs, readCommitted));

    /// <summary>What is not read yet, of the ranges that were asked for last.</summary>
    public IReadOnlyDictionary<TopicPartition, OffsetRange> Left => left;

    /// <summary>The settings of a consumer that holds little memory: one batch for each leader, of whatever size the batches are.</summary>
    public static ConsumerOptions Options(ClientOptions access, int fetchMaxWaitMs, bool readCommitted = false) => new()
    {
        BootstrapServers = access.BootstrapServers,
        Security = access.Security,
        Connect = access.Connect,
        ClientId = access.ClientId,
        RequestTimeoutMs = access.RequestTimeoutMs,
        ApiTimeoutMs = access.ApiTimeoutMs,
        BootstrapTimeoutMs = access.BootstrapTimeoutMs,
        AllowAutoCreateTopics = false,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        ReadCommitted = readCommitted,
        EnableAutoCommit = false,
        MaxPartitionFetchBytes = 256 * 1024,
        FetchMaxBytes = 1024 * 1024,
        QueuedMaxBytes = 1024 * 1024,
        FetchMaxWaitMs = fetchMaxWaitMs,
    };

    public ValueTask DisposeAsync() => consumer.DisposeAsync();

    /// <summary>The records of some ranges, those of each partition in order. Ends early when the budget is used up.</summary>
    /// <exception cref="KafkaException">The cluster refuses it.</exception>
    public async IAsyncEnumerable<ConsumeResult> ReadAsync(IReadOnlyDictionary<TopicPartition, OffsetRange> ranges, ReadBudget budget, [EnumeratorCancellation] CancellationToken cancellation)
    {
        left.Clear();
        foreach (var (partition, range) in ranges.Where(static one => one.Value.Begin < one.Value.End))
        {
            left[partition] = range;
        }

        consumer.Assign(left.Select(static one => KeyValuePair.Create(one.Key, one.Value.Begin)));
        while (left.Count > 0 && !budget.IsUsedUp)
        {
            if (await consumer.ConsumeAsync(Patience, cancellation).ConfigureAwait(false) is not { } record)
            {
                foreach (var (partition, _) in left.Where(one => consumer.PositionOf(one.Key) >= one.Value.End).ToList())
                {
                    Finish(partition);
                }

                continue;
            }

            if (!left.TryGetValue(record.Partition, out var range) || record.Offset >= range.End)
            {
                Finish(record.Partition);
                continue;
            }

            left[record.Partition] = range with { Begin = record.Offset + 1 };
            budget.Add((record.Key?.Length ?? 0) + (record.Value?.Length ?? 0));
            if (record.Offset + 1 >= range.End)
            {
                Finish(record.Partition);
            }

            yield return record;
        }
    }

    /// <summary>Stops a partition, and then moves it: what was fetched ahead of it goes, and nothing comes after.</summary>
    private void Finish(TopicPartition partition)
    {
        if (left.Remove(partition, out var range))
        {
            consumer.Pause([partition]);
            consumer.Seek(partition, range.End);
        }
    }
}
