namespace ActorBroker.Client;

/// <summary>
/// The encryption and authentication settings. They determine Kafka's security protocol: SSL with only
/// <see cref="Tls"/>, SASL_PLAINTEXT with only <see cref="Sasl"/>, and SASL_SSL with both.
/// </summary>
public sealed class ClientSecurity
{
    /// <summary>Gets the TLS settings; null for plaintext.</summary>
    public ClientTls? Tls { get; init; }

    /// <summary>
    /// Gets the SASL settings. If null, the client is anonymous or is identified by its <see cref="Tls"/> certificate.
    /// </summary>
    public ClientSasl? Sasl { get; init; }
}
