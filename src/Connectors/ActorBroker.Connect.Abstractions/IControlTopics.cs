namespace ActorBroker.Connect;

/// <summary>A record of a topic through which an operator sends commands to a source.</summary>
internal sealed record ControlRecord(long Offset, string? Key, string? Value);

/// <summary>Reads the first partition of a topic, as the connector's principal.</summary>
internal interface IControlTopics
{
    /// <summary>Returns the offset that a group has committed, or 0.</summary>
    Task<long> FindCommittedAsync(string topic, string group, CancellationToken cancellationToken);

    /// <summary>Returns some committed records from an offset on, and the offset after them. A missing topic is empty.</summary>
    Task<(IReadOnlyList<ControlRecord> Records, long Next)> ReadAsync(string topic, long from, CancellationToken cancellationToken);
}
