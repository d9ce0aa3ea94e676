using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>Reads a topic once, up to its current end.</summary>
internal static class TopicScan
{
    private const int BatchRecords = 1000;
    private const int WaitMs = 100;
    private const int FetchWaitMs = 20;

    /// <summary>Passes every committed record to a callback, in order within each partition.</summary>
    /// <param name="access">Supplies the address and the connection.</param>
    public static async Task ReadAsync(ClientOptions access, string topic, Action<ConsumeResult> read, CancellationToken cancellation)
    {
        var consumer = CreateConsumer(access, readCommitted: true);
        await using (consumer.ConfigureAwait(false))
        {
            var count = (await consumer.PartitionsOfAsync(topic, cancellation).ConfigureAwait(false)).Count;
            var partitions = Enumerable.Range(0, count).Select(index => new TopicPartition(topic, index)).ToList();
            var ends = await consumer.EndOffsetsAsync(partitions, cancellation).ConfigureAwait(false);
            var starts = await consumer.BeginningOffsetsAsync(partitions, cancellation).ConfigureAwait(false);
            consumer.Assign(starts);
            var records = new List<ConsumeResult>();
            while (ends.Any(end => (consumer.PositionOf(end.Key) ?? 0) < end.Value))
            {
                cancellation.ThrowIfCancellationRequested();
                if (records.Count < BatchRecords)
                {
                    await consumer.WaitForRecordsAsync(WaitMs, cancellation).ConfigureAwait(false);
                }

                records.Clear();
                consumer.Drain(records, BatchRecords);
                records.ForEach(read);
            }
        }
    }

    /// <summary>Passes the records from each partition's start offset to before its end offset to a callback.</summary>
    public static async Task ReadRangesAsync(
        KafkaConsumer consumer, IReadOnlyDictionary<TopicPartition, (long Start, long End)> ranges, Action<ConsumeResult> read,
        CancellationToken cancellation)
    {
        consumer.Assign(Array.Empty<TopicPartition>());
        consumer.Assign(ranges.Select(static range => KeyValuePair.Create(range.Key, range.Value.Start)));
        var left = ranges.Keys.ToList();
        var records = new List<ConsumeResult>();
        while (left.Count > 0)
        {
            cancellation.ThrowIfCancellationRequested();
            if (records.Count < BatchRecords)
            {
                await consumer.WaitForRecordsAsync(WaitMs, cancellation).ConfigureAwait(false);
            }

            records.Clear();
            consumer.Drain(records, BatchRecords);
            records.FindAll(record => record.Offset < ranges[record.Partition].End).ForEach(read);
            var finished = left.FindAll(partition => consumer.PositionOf(partition) >= ranges[partition].End);
            consumer.Pause(finished);
            left.RemoveAll(finished.Contains);
        }

        consumer.Resume([.. ranges.Keys]);
    }

    /// <param name="access">Supplies the address and the connection.</param>
    public static KafkaConsumer CreateConsumer(ClientOptions access, bool readCommitted) => new(new ConsumerOptions
    {
        BootstrapServers = access.BootstrapServers,
        Connect = access.Connect,
        Security = access.Security,
        ClientId = access.ClientId,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        AllowAutoCreateTopics = false,
        EnableAutoCommit = false,
        ReadCommitted = readCommitted,
        PushMetrics = false,

        // The next range waits for the fetch in flight.
        FetchMaxWaitMs = FetchWaitMs,
    });
}
