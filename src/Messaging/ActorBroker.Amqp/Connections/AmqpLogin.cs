using System.Text;
using ActorBroker.Amqp.Wire;
using ActorBroker.Services.Runtime.Access;

namespace ActorBroker.Amqp.Connections;

/// <summary>Authenticates a connection with AMQP's SASL mechanisms, by the rules of the node's client listener.</summary>
internal sealed class AmqpLogin(ClientEndpoint endpoint)
{
    private const string Guest = "guest";

    private string? loginName;

    /// <summary>Gets the mechanisms that the server offers, separated by spaces.</summary>
    public string Mechanisms => "PLAIN AMQPLAIN" + (endpoint.IsTls ? " EXTERNAL" : "")
        + (IsRequired(endpoint.Context) ? "" : " ANONYMOUS");

    /// <summary>Returns whether AMQP's clients must authenticate.</summary>
    public static bool IsRequired(ServiceContext context) =>
        context.Options.Amqp.RequiresLogin || ServiceAuthenticator.IsRequiredBy(context.Node.ClientListener);

    /// <exception cref="AmqpException">The client is rejected.</exception>
    /// <exception cref="ServiceException">The node cannot serve clients.</exception>
    public async Task<Caller> AuthenticateAsync(string mechanism, byte[] response)
    {
        if (!Mechanisms.Split(' ').Contains(mechanism))
        {
            throw new AmqpException(ReplyCode.CommandInvalid, $"unknown authentication mechanism '{mechanism}'; use one of {Mechanisms}");
        }

        (loginName, var password) = mechanism switch
        {
            "PLAIN" => Encoding.UTF8.GetString(response).Split('\0') is [_, var user, var secret] ? (user, secret) : throw Malformed(),
            "AMQPLAIN" => AmqpReader.ReadFields(response) is var table && (table["LOGIN"], table["PASSWORD"]) is (string user, string pass)
                ? (user, pass)
                : throw Malformed(),
            _ => (null, ""),
        };
        try
        {
            var caller = await endpoint.AuthenticateAsync(loginName is null ? null : LoginOf(password)).ConfigureAwait(false);

            // Accepting a password that nothing checks would suggest that the cluster is protected.
            return caller.Principal != Caller.Anonymous || loginName is null || (loginName, password) == (Guest, Guest)
                ? caller
                : throw Refused("Authentication is off, so the user and the password must be 'guest'.");
        }
        catch (ServiceException error) when (error.Status is 401 or 429)
        {
            throw Refused(error.Message);
        }

        AmqpException Malformed() => new(ReplyCode.SyntaxError, $"the response of mechanism {mechanism} has no user and password");

        AmqpException Refused(string reason) =>
            new(ReplyCode.AccessRefused, $"Login was refused using authentication mechanism {mechanism}. {reason}");
    }

    /// <summary>Replaces the connection's token or password, which must belong to the same principal.</summary>
    /// <inheritdoc cref="AuthenticateAsync"/>
    public async Task RenewAsync(byte[] secret)
    {
        try
        {
            await endpoint.AuthenticateAsync(LoginOf(Encoding.UTF8.GetString(secret))).ConfigureAwait(false);
        }
        catch (ServiceException error) when (error.Status is 401 or 429)
        {
            throw new AmqpException(ReplyCode.NotAllowed, $"New secret was refused. {error.Message}");
        }
    }

    /// <summary>Clients pass an OAuth token as the password, with any user name.</summary>
    private ServiceLogin LoginOf(string secret)
    {
        var isJwt = secret.StartsWith("eyJ", StringComparison.Ordinal) && secret.AsSpan().Count('.') == 2;
        var isToken = endpoint.Context.Node.ClientListener.Sasl?.EnabledMechanisms is { } enabled && enabled.Contains("OAUTHBEARER")
            && (loginName is null or "" || enabled.Count == 1 || isJwt);
        return new(isToken ? null : loginName ?? "", secret);
    }
}
