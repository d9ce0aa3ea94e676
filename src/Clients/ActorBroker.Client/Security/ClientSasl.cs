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
    /// Gets the extensions that OAUTHBEARER sends with each token (KIP-342), such as <c>logicalCluster</c>; null for none. A
    /// name consists of ASCII letters and is not <c>auth</c>. A value is printable ASCII.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Extensions { get; init; }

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
    internal SaslLogin ToLogin(string host) => new(UserName, Password, Token, IsDelegationToken)
    {
        Kerberos = Mechanism == SaslMechanisms.Gssapi ? (Kerberos ?? new ClientKerberos()).ToLogin(host) : null,
        Extensions = Extensions,
    };

    /// <summary>Returns why an extension violates RFC 7628, without its value; null if it is valid.</summary>
    internal static string? ErrorOfExtension(string name, string value) =>
        name is "" or "auth" || !name.All(char.IsAsciiLetter)
            ? $"has the invalid extension name \"{name}\". Use only letters, and not \"auth\"."
            : string.IsNullOrEmpty(value) || !value.All(static letter => letter is (>= ' ' and <= '~') or '\t' or '\r' or '\n')
            ? $"has an invalid value for the extension {name}. Use one or more printable ASCII characters."
            : null;

    internal void Validate()
    {
        foreach (var (name, value) in Extensions ?? Enumerable.Empty<KeyValuePair<string, string>>())
        {
            var error = Mechanism == SaslMechanisms.OAuthBearer ? ErrorOfExtension(name, value) : "requires the mechanism OAUTHBEARER.";
            if (error is not null)
            {
                throw new ArgumentException($"{nameof(Extensions)} {error}");
            }
        }
    }
}
