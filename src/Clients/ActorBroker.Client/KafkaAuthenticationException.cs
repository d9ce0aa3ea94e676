using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>
/// The broker refused who the client says it is, or one side did not accept the other's certificate. Trying again changes nothing, so the client does not. The message never has a secret.
/// Kafka has a code for logins only: <see cref="ErrorCode.SaslAuthenticationFailed"/> stands for certificates as well.
/// </summary>
public sealed class KafkaAuthenticationException(string message, Exception? inner = null) : KafkaException(ErrorCode.SaslAuthenticationFailed, message, inner)
{
    public override string Message { get; } = message;
}
