namespace ActorBroker.Client.Hosting;

/// <summary>Does something with each record that a hosted consumer reads. A new one is made for each record, in a scope of its own.</summary>
public interface IRecordHandler
{
    /// <summary>
    /// Records of a partition come one after the other, in order. When this throws, the same record comes again after a pause, as often as it takes: what can never be done has to be put aside here.
    /// A record may also come again after a crash or when the group shares out its partitions anew.
    /// </summary>
    /// <param name="cancellation">Cancelled when the host stops. A record that was not finished by then comes again.</param>
    Task HandleAsync(ConsumeResult record, CancellationToken cancellation);
}
