using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Sasl;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Logins;

/// <summary>The mechanisms of one listener.</summary>
public sealed class SaslServers
{
    private readonly IScramUsers scramUsers;
    private readonly PlainUsers plainUsers;
    private readonly Lazy<ITokenValidator> tokens;
    private readonly Func<ISaslServer>? kerberos;

    /// <param name="options">Of the listener.</param>
    /// <param name="scramUsers">Who may log in with SCRAM.</param>
    /// <param name="log">Hears of issuers of tokens that do not answer.</param>
    /// <param name="time">For the ends of tokens.</param>
    /// <exception cref="SaslException">There is no Kerberos on this machine, or no key.</exception>
    public SaslServers(SaslOptions options, IScramUsers scramUsers, ILogger log, TimeProvider time)
    {
        Options = options;
        this.scramUsers = scramUsers;
        plainUsers = new PlainUsers(options.PlainUsers.Select(static user => KeyValuePair.Create(user.Key, user.Value.Value)));
        tokens = new(() => CreateValidator(options.OAuthBearer, log, time));
        kerberos = options.EnabledMechanisms.Contains(SaslMechanisms.Gssapi) ? KerberosMechanism.Serve(options.Kerberos) : null;
    }

    public SaslOptions Options { get; }

    /// <summary>The server's side of a new login; null when the mechanism is not enabled.</summary>
    public ISaslServer? Create(string mechanism) => !Options.EnabledMechanisms.Contains(mechanism) ? null : mechanism switch
    {
        SaslMechanisms.Plain => new PlainServer(plainUsers),
        SaslMechanisms.ScramSha256 => new ScramServer(ScramMechanism.Sha256, scramUsers),
        SaslMechanisms.ScramSha512 => new ScramServer(ScramMechanism.Sha512, scramUsers),
        SaslMechanisms.OAuthBearer => new OAuthBearerServer(tokens.Value),
        SaslMechanisms.Gssapi => kerberos?.Invoke(),
        _ => null,
    };

    /// <summary>Stops reloading the token issuer's keys.</summary>
    internal void Stop()
    {
        if (tokens.IsValueCreated)
        {
            (tokens.Value as IDisposable)?.Dispose();
        }
    }

    /// <summary>By itself, so that libraries are only loaded for who uses them.</summary>
    private static ITokenValidator CreateValidator(OAuthBearerOptions options, ILogger log, TimeProvider time) => new JwtValidator(options, log, time);
}
