namespace ActorBroker.Client;

/// <summary>
/// What Kafka calls the security protocol follows from what is set: <see cref="Tls"/> alone is SSL, <see cref="Sasl"/> alone is SASL_PLAINTEXT, both are SASL_SSL.
/// </summary>
public sealed class ClientSecurity
{
    /// <summary>Encrypts connections; null for plain text.</summary>
    public ClientTls? Tls { get; init; }

    /// <summary>Logs in on connections; null for nobody, or who the certificate of <see cref="Tls"/> names.</summary>
    public ClientSasl? Sasl { get; init; }
}
