using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Finds the newest matching entries in a whole audit topic. It reads backwards, and stops when it has enough.</summary>
/// <param name="Limit">The maximum number of entries.</param>
internal sealed record AuditSearch(int Limit)
{
    private const long MinWindow = 1_000;
    private const long MaxWindow = 100_000;
    private const int WindowGrowth = 4;

    /// <summary>Gets the words that an entry must contain.</summary>
    public string? Text { get; init; }

    /// <summary>Gets the earliest time, in Unix milliseconds.</summary>
    public long? SinceMs { get; init; }

    /// <summary>Gets the time before which an entry must be, in Unix milliseconds.</summary>
    public long? UntilMs { get; init; }

    public bool IsRejectedOnly { get; init; }

    /// <summary>Gets whether to include what services do as the node, which is only maintenance of their own state.</summary>
    public bool IncludesHousekeeping { get; init; }

    /// <summary>Returns the entries, newest first, and the number of partitions that are offline and were not searched.</summary>
    /// <exception cref="KafkaException">The user may not read the topic.</exception>
    public async Task<(List<AuditEntry> Entries, int Offline)> RunAsync(
        KafkaAdmin admin, ClientOptions access, string topic, CancellationToken cancellation)
    {
        var described = await admin.DescribeTopicsAsync([topic], cancellation).ConfigureAwait(false);
        if (described[0].Error == ErrorCode.UnknownTopicOrPartition)
        {
            return ([], 0); // The first entry creates the topic.
        }

        KafkaException.ThrowIf(described[0].Error, $"failed to read the audit log in topic {topic}");
        var first = SinceMs is { } sinceMs ? OffsetSpec.ForTimestamp(Math.Max(0, sinceMs)) : OffsetSpec.Earliest;
        var starts = await admin.Survey.OffsetsAsync(described, first, cancellation: cancellation).ConfigureAwait(false);
        var ends = await admin.Survey.OffsetsAsync(described, OffsetSpec.Latest, cancellation: cancellation).ConfigureAwait(false);
        var online = described[0].Partitions.Count(static partition => partition.Leader >= 0);

        // A search by time finds no offset in a partition whose entries are all older.
        var left = starts.Where(start => start.Value >= 0 && start.Value < ends.GetValueOrDefault(start.Key))
            .ToDictionary(static start => start.Key, start => (Start: start.Value, End: ends[start.Key]));
        return (await ReadAsync(access, left, cancellation).ConfigureAwait(false),
            described[0].Partitions.Count - Math.Min(online, ends.Count));
    }

    private async Task<List<AuditEntry>> ReadAsync(
        ClientOptions access, Dictionary<TopicPartition, (long Start, long End)> left, CancellationToken cancellation)
    {
        var words = (Text ?? "").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var newest = new PriorityQueue<AuditEntry, (long AtMs, long Offset)>();
        var matches = left.ToDictionary(static one => one.Key, static _ => 0);
        var consumer = TopicScan.CreateConsumer(access, readCommitted: false);
        await using (consumer.ConfigureAwait(false))
        {
            for (var window = MinWindow; left.Count > 0; window = Math.Min(window * WindowGrowth, MaxWindow))
            {
                var round = left.ToDictionary(
                    static one => one.Key, one => (Start: Math.Max(one.Value.Start, one.Value.End - window), one.Value.End));
                await TopicScan.ReadRangesAsync(consumer, round, Add, cancellation).ConfigureAwait(false);
                left = left.Where(one => matches[one.Key] < Limit && one.Value.Start < round[one.Key].Start)
                    .ToDictionary(static one => one.Key, one => (one.Value.Start, round[one.Key].Start));
            }
        }

        return [.. newest.UnorderedItems.OrderByDescending(static one => one.Priority).Select(static one => one.Element)];

        void Add(ConsumeResult record)
        {
            if (record.Value is { } line && AuditEntry.Parse(line) is { } entry && Selects(entry) && entry.Contains(words))
            {
                matches[record.Partition]++;
                newest.Enqueue(entry, (entry.AtMs, record.Offset));
                if (newest.Count > Limit)
                {
                    newest.Dequeue();
                }
            }
        }
    }

    private bool Selects(AuditEntry entry) =>
        entry.AtMs >= (SinceMs ?? long.MinValue) && entry.AtMs < (UntilMs ?? long.MaxValue) && !(IsRejectedOnly && entry.Allowed)
        && (IncludesHousekeeping || entry.Principal != CallerIdentity.Node.Principal);
}
