using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Server.Logins;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>What all requests about delegation tokens have in common.</summary>
internal static class TokenRequests
{
    /// <summary>A token is for who has proved their name by something better: otherwise a stolen one could be renewed for ever, or become many.</summary>
    public static bool MayAskForTokens(this ConnectionInfo client) =>
        client.Authentication is { IsByDelegationToken: false, KeyRights: null };

    /// <summary>None when the client may ask, and the cluster has tokens.</summary>
    public static ErrorCode ProblemOf(ConnectionInfo client, DelegationTokens tokens) =>
        !client.MayAskForTokens() ? ErrorCode.DelegationTokenRequestNotAllowed : !tokens.AreEnabled ? ErrorCode.DelegationTokenAuthDisabled : ErrorCode.None;

    /// <summary>Gives a token another end.</summary>
    /// <param name="secret">Names the token.</param>
    /// <param name="change">Makes the command of the token's id, who asks, and the time.</param>
    public static async Task<(ErrorCode Error, long ExpiresMs)> ChangeToken(this Broker broker, ConnectionInfo client, ReadOnlyMemory<byte> secret, Func<string, string, long, ControllerCommand> change)
    {
        var tokens = broker.DelegationTokens;
        if (ProblemOf(client, tokens) is var problem and not ErrorCode.None)
        {
            return (problem, 0);
        }

        var token = tokens.Find(secret.Span);
        if (token is null)
        {
            // Another node may have made it a moment ago.
            await broker.CatchUp().ConfigureAwait(false);
            token = tokens.Find(secret.Span);
        }

        if (token is null)
        {
            return (ErrorCode.DelegationTokenNotFound, 0);
        }

        var answer = await broker.AskController<TokenExpiryReply>(change(token.Id, client.Principal.ToString(), tokens.NowMs)).ConfigureAwait(false);
        return answer.Reply is { } reply ? (reply.Verdict.ToErrorCode(), reply.ExpiresMs) : (answer.Error, 0);
    }
}
