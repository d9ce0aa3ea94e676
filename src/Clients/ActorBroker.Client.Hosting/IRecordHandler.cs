namespace ActorBroker.Client.Hosting;

/// <summary>
/// Processes the records of a hosted consumer. A new handler is created for each record, in a separate service scope.
/// </summary>
public interface IRecordHandler
{
    /// <summary>
    /// Processes one record. The records of a partition arrive one at a time, in order. If this method throws, the
    /// record is retried indefinitely with a backoff, so handle permanent failures here. A record may also be
    /// redelivered after a crash or a rebalance.
    /// </summary>
    /// <param name="cancellation">Cancelled when the host stops. An unfinished record is redelivered.</param>
    Task HandleAsync(ConsumeResult record, CancellationToken cancellation);
}
