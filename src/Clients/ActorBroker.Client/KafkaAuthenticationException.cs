using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>
/// The broker rejected the client's credentials, or either side rejected the other's certificate. The client does not
/// retry, and the message never contains secrets. Kafka has no error code for TLS failures, so they also use
/// <see cref="ErrorCode.SaslAuthenticationFailed"/>.
/// </summary>
public sealed class KafkaAuthenticationException(string message, Exception? inner = null) : KafkaException(ErrorCode.SaslAuthenticationFailed, message, inner)
{
    public override string Message { get; } = message;
}
