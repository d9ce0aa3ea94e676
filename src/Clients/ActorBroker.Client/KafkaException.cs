using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>An operation failed because a broker returned an error or no broker was reachable.</summary>
public class KafkaException(ErrorCode error, string? message = null, Exception? inner = null)
    : Exception(message is null ? $"{error.KafkaName()}: {error.Message()}" : $"{error.KafkaName()}: {message}", inner)
{
    /// <summary>
    /// Gets the Kafka error code. A lost connection is <see cref="ErrorCode.NetworkException"/>, and a timeout is
    /// <see cref="ErrorCode.RequestTimedOut"/>.
    /// </summary>
    public ErrorCode Error { get; } = error;

    /// <summary>Gets whether the operation may succeed if it is retried.</summary>
    public bool IsRetriable => Error.IsRetriable();

    /// <summary>Gets the broker that did not respond in time, or null for all other errors.</summary>
    internal BrokerAddress? UnresponsiveBroker { get; init; }

    /// <summary>Gets whether the request was not sent, because the client had just closed its connection as idle.</summary>
    internal bool IsIdleClose { get; init; }

    internal static void ThrowIf(ErrorCode error, string? message = null)
    {
        if (error != ErrorCode.None)
        {
            throw new KafkaException(error, message);
        }
    }
}
