using ActorBroker.Model.Security;

namespace ActorBroker.Sasl;

/// <summary>Makes the client's side of a mechanism.</summary>
public static class SaslClients
{
    /// <summary>Gets the token or ticket first, where the mechanism needs one.</summary>
    /// <exception cref="SaslException">The login lacks what the mechanism needs, or the mechanism is unknown.</exception>
    public static async ValueTask<ISaslClient> CreateAsync(string mechanism, SaslLogin login, CancellationToken cancellation = default)
    {
        if (mechanism == SaslMechanisms.OAuthBearer && login.Token is { } get)
        {
            var token = await get(cancellation).ConfigureAwait(false);
            return Create(mechanism, login with { Token = _ => ValueTask.FromResult(token) });
        }

        // Kerberos may have to ask for a ticket, and the library waits for that.
        return mechanism == SaslMechanisms.Gssapi ? await Task.Run(() => Create(mechanism, login), cancellation).WaitAsync(cancellation).ConfigureAwait(false) : Create(mechanism, login);
    }

    /// <summary>For a login whose token, if it needs one, is at hand without waiting.</summary>
    /// <inheritdoc cref="CreateAsync"/>
    public static ISaslClient Create(string mechanism, SaslLogin login) => mechanism switch
    {
        SaslMechanisms.Plain when login.IsDelegationToken =>
            throw new SaslException(
                $"A delegation token requires {SaslMechanisms.ScramSha256} or {SaslMechanisms.ScramSha512}, not {mechanism}."),
        SaslMechanisms.Plain => new PlainClient(UserName(login), Password(login)),
        SaslMechanisms.ScramSha256 => new ScramClient(ScramMechanism.Sha256, UserName(login), Password(login), login.IsDelegationToken, ScramText.NewNonce()),
        SaslMechanisms.ScramSha512 => new ScramClient(ScramMechanism.Sha512, UserName(login), Password(login), login.IsDelegationToken, ScramText.NewNonce()),
        SaslMechanisms.OAuthBearer => new OAuthBearerClient(Token(login), login.Extensions),
        SaslMechanisms.Gssapi =>
            KerberosMechanism.LogIn(login.Kerberos ?? throw new SaslException($"{mechanism} requires the server's host name.")),
        _ => throw new SaslException(
            $"The SASL mechanism {mechanism} is unknown. The supported mechanisms are {SaslMechanisms.Plain}, "
            + $"{SaslMechanisms.ScramSha256}, {SaslMechanisms.ScramSha512}, {SaslMechanisms.OAuthBearer} and {SaslMechanisms.Gssapi}."),
    };

    private static string UserName(SaslLogin login) =>
        login.UserName is { Length: > 0 } name ? name : throw new SaslException("The credentials have no user name.");

    private static string Password(SaslLogin login) =>
        login.Password is { Length: > 0 } password
            ? password
            : throw new SaslException($"The credentials of {login.UserName} have no password.");

    private static string Token(SaslLogin login)
    {
        var token = login.Token?.Invoke(CancellationToken.None) ?? throw new SaslException($"{SaslMechanisms.OAuthBearer} needs a token.");
        return token.IsCompletedSuccessfully ? token.Result : throw new SaslException("The token is not available yet.");
    }
}
