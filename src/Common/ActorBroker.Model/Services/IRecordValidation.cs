namespace ActorBroker.Model.Services;

/// <summary>The produce path's schema validation, for the topics of the queues on this node. Implementations are thread-safe.</summary>
internal interface IRecordValidation
{
    bool Validates(string topic);

    /// <summary>Returns why records are invalid, by their index in the batch.</summary>
    /// <exception cref="IOException">The schema registry is unavailable.</exception>
    Task<Dictionary<int, string>> FindInvalidAsync(string topic, byte[] batch, CancellationToken cancellation);
}
