using ActorBroker.Sasl;

namespace ActorBroker.Client;

/// <summary>The SASL mechanism and credentials of a client.</summary>
public sealed class ClientSasl
{
    /// <summary>Gets the mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI.</summary>
    public required string Mechanism { get; init; }

    /// <summary>Gets the user name for PLAIN and SCRAM, or the id of a delegation token.</summary>
    public string? UserName { get; init; }

    /// <summary>Gets the password for PLAIN and SCRAM, or the base64 HMAC of a delegation token.</summary>
    public string? Password { get; init; }

    /// <summary>
    /// Gets the callback that returns a valid OAUTHBEARER token. It is called for each authentication and
    /// re-authentication. If it fails, the client retries only after a retriable <see cref="KafkaException"/>.
    /// <see cref="OAuthTokenEndpoint"/> provides an implementation.
    /// </summary>
    public Func<CancellationToken, ValueTask<string>>? Token { get; init; }

    /// <summary>
    /// Gets whether the user name and password belong to a delegation token (KIP-48). Requires SCRAM. The default is
    /// false.
    /// </summary>
    public bool IsDelegationToken { get; init; }

    /// <summary>Gets the GSSAPI settings; null uses the current user's tickets.</summary>
    public ClientKerberos? Kerberos { get; init; }

    /// <summary>For messages.</summary>
    internal string Who => UserName is { } name ? $"{(IsDelegationToken ? "token" : "user")} {name} with {Mechanism}" : $"{Kerberos?.Principal ?? (Mechanism == SaslMechanisms.Gssapi ? "a ticket" : "a token")} with {Mechanism}";

    /// <param name="host">The broker's, to which a ticket has to be made out.</param>
    internal SaslLogin ToLogin(string host) => new(UserName, Password, Token, IsDelegationToken) { Kerberos = Mechanism == SaslMechanisms.Gssapi ? (Kerberos ?? new ClientKerberos()).ToLogin(host) : null };
}
