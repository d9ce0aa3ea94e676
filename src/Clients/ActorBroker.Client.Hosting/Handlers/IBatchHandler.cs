namespace ActorBroker.Client.Hosting;

/// <summary>Processes records in batches. A new handler is created for each batch, in a separate service scope.</summary>
public interface IBatchHandler<TValue>
{
    /// <summary>
    /// Processes records of one partition, in the order in which they were consumed. If this method throws, each record
    /// is retried in a batch of one, so that only the records that fail are dead-lettered.
    /// </summary>
    /// <param name="cancellation">
    /// Cancelled when the partition is lost, or when a rebalance or shutdown has waited for
    /// <see cref="HostedConsumerOptions.DrainTimeout"/>. An unfinished batch is redelivered.
    /// </param>
    Task HandleAsync(IReadOnlyList<ConsumedRecord<TValue>> records, CancellationToken cancellation);
}
