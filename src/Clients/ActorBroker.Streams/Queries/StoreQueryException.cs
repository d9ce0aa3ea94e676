using System.Net;

namespace ActorBroker.Streams;

/// <summary>Why an interactive query failed.</summary>
public enum StoreQueryFailure
{
    /// <summary>The topology has no queryable store with that name.</summary>
    UnknownStore,

    /// <summary>The instance has not started, or has stopped.</summary>
    NotRunning,

    /// <summary>The partition is being assigned or restored. A retry can succeed.</summary>
    Rebalancing,

    /// <summary>Another instance has the partition, and the query was not forwarded to it.</summary>
    Moved,

    /// <summary>The instance that has the partition did not respond, or responded with an error.</summary>
    OwnerUnavailable,
}

/// <summary>An interactive query failed. The application is not affected.</summary>
public sealed class StoreQueryException(StoreQueryFailure reason, string message, Exception? inner = null)
    : StreamsException(message, inner)
{
    /// <summary>Gets the kind of failure.</summary>
    public StoreQueryFailure Reason { get; } = reason;

    /// <summary>Gets the endpoint of the other instance that has the partition, if it is known.</summary>
    public DnsEndPoint? Owner { get; init; }
}
