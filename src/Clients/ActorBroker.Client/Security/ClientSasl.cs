using ActorBroker.Sasl;

namespace ActorBroker.Client;

/// <summary>Who logs in on connections, and how.</summary>
public sealed class ClientSasl
{
    /// <summary>PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI.</summary>
    public required string Mechanism { get; init; }

    /// <summary>For PLAIN and SCRAM; of a delegation token its id.</summary>
    public string? UserName { get; init; }

    /// <summary>For PLAIN and SCRAM; of a delegation token its HMAC in base64.</summary>
    public string? Password { get; init; }

    /// <summary>For OAUTHBEARER: gets a token that is valid now. Asked for each login, and so again before a session ends. Only a <see cref="KafkaException"/> that is retriable lets the
    /// client try again. <see cref="OAuthTokenEndpoint"/> has one.</summary>
    public Func<CancellationToken, ValueTask<string>>? Token { get; init; }

    /// <summary>Whether name and password are those of a delegation token (KIP-48); needs SCRAM.</summary>
    public bool IsDelegationToken { get; init; }

    /// <summary>For GSSAPI; null for the tickets of whoever runs the program.</summary>
    public ClientKerberos? Kerberos { get; init; }

    /// <summary>For messages.</summary>
    internal string Who => UserName is { } name ? $"{(IsDelegationToken ? "token" : "user")} {name} with {Mechanism}" : $"{Kerberos?.Principal ?? (Mechanism == SaslMechanisms.Gssapi ? "a ticket" : "a token")} with {Mechanism}";

    /// <param name="host">The broker's, to which a ticket has to be made out.</param>
    internal SaslLogin ToLogin(string host) => new(UserName, Password, Token, IsDelegationToken) { Kerberos = Mechanism == SaslMechanisms.Gssapi ? (Kerberos ?? new ClientKerberos()).ToLogin(host) : null };
}
