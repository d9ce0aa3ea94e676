using ActorBroker.Client;

namespace ActorBroker.Cli.Performance;

/// <summary>Collects the records that a verifiable consumer reports and commits together.</summary>
internal static class ConsumedBatch
{
    private const int MaxRecords = 500;

    /// <summary>Waits for one record, and adds the records that are already buffered.</summary>
    public static async Task<List<ConsumeResult>> ReadAsync(RecordConsumer consumer, long maxCount, CancellationToken cancellation)
    {
        var records = new List<ConsumeResult> { await consumer.ConsumeAsync(cancellation) };
        while (records.Count < Math.Min(MaxRecords, maxCount) && await consumer.ConsumeAsync(TimeSpan.Zero, cancellation) is { } next)
        {
            records.Add(next);
        }

        return records;
    }
}
