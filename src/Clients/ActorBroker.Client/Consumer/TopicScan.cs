using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>Reads a topic once, up to its current end.</summary>
internal static class TopicScan
{
    private const int BatchRecords = 1000;
    private const int WaitMs = 100;

    /// <summary>Passes every committed record to a callback, in order within each partition.</summary>
    /// <param name="access">Supplies the address and the connection.</param>
    public static async Task ReadAsync(ClientOptions access, string topic, Action<ConsumeResult> read, CancellationToken cancellation)
    {
        var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = access.BootstrapServers,
            Connect = access.Connect,
            Security = access.Security,
            ClientId = access.ClientId,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            AllowAutoCreateTopics = false,
            EnableAutoCommit = false,
            ReadCommitted = true,
            PushMetrics = false,
        });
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
}
