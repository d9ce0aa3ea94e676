namespace ActorBroker.Client;

/// <summary>An exception from a service that a deserializer depends on, for packages that do not reference the serdes.</summary>
internal interface IServiceFailure
{
    /// <summary>Gets whether every record would fail in the same way, as in an outage or with a wrong password.</summary>
    bool AffectsAllRecords { get; }
}
