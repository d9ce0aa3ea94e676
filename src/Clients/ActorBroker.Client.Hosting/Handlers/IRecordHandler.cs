namespace ActorBroker.Client.Hosting;

/// <summary>
/// Processes the records of a hosted consumer. A new handler is created for each record, in a separate service scope.
/// </summary>
public interface IRecordHandler
{
    /// <summary>
    /// Processes one record. With <see cref="ClientServices.AddActorBrokerConsumer{THandler}"/>, the records of a
    /// partition arrive one at a time, in order, and a record is retried indefinitely if this method throws. Otherwise
    /// <see cref="HostedConsumerOptions"/> sets the order and the retries. A record may be redelivered after a crash.
    /// </summary>
    /// <param name="cancellation">
    /// Cancelled when the host stops or the consumer has to give up the record. An unfinished record is redelivered.
    /// </param>
    Task HandleAsync(ConsumeResult record, CancellationToken cancellation);
}

/// <summary>Processes deserialized records. A new handler is created for each record, in a separate service scope.</summary>
public interface IRecordHandler<TValue>
{
    /// <summary>Processes one record. If this method throws, <see cref="HostedConsumerOptions.Retry"/> applies.</summary>
    /// <param name="cancellation">
    /// Cancelled when the partition is lost, or when a rebalance or shutdown has waited for
    /// <see cref="HostedConsumerOptions.DrainTimeout"/>. An unfinished record is redelivered.
    /// </param>
    Task HandleAsync(ConsumedRecord<TValue> record, CancellationToken cancellation);
}
