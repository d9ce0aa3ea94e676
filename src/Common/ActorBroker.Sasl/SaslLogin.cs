namespace ActorBroker.Sasl;

/// <summary>Who logs in, and with what.</summary>
/// <param name="UserName">For PLAIN and SCRAM; of a delegation token its id.</param>
/// <param name="Password">For PLAIN and SCRAM; of a delegation token its HMAC in base64.</param>
/// <param name="Token">For OAUTHBEARER: gets a token that is valid now. Asked once for each login.</param>
/// <param name="IsDelegationToken">Whether name and password are those of a delegation token (KIP-48); needs SCRAM.</param>
public sealed record SaslLogin(string? UserName, string? Password, Func<CancellationToken, ValueTask<string>>? Token, bool IsDelegationToken = false)
{
    /// <summary>For GSSAPI.</summary>
    public KerberosLogin? Kerberos { get; init; }

    /// <summary>Gets the extensions that OAUTHBEARER sends with the token (KIP-342).</summary>
    public IReadOnlyDictionary<string, string>? Extensions { get; init; }

    /// <summary>Without the secret.</summary>
    public override string ToString() => UserName ?? Kerberos?.Principal ?? (Kerberos is null ? "a token" : "a ticket");
}
