using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// RenewDelegationToken, versions 0 to 2 (KIP-48): a token lives on, but not beyond its last day. Errors: DELEGATION_TOKEN_NOT_FOUND, DELEGATION_TOKEN_EXPIRED, DELEGATION_TOKEN_OWNER_MISMATCH to who is neither its owner nor a renewer,
/// DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, DELEGATION_TOKEN_AUTH_DISABLED.
/// </summary>
public sealed class RenewDelegationTokenHandler(Broker broker)
    : AsyncApiHandler<RenewDelegationTokenRequest>(RenewDelegationTokenRequest.MinVersion, RenewDelegationTokenRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, RenewDelegationTokenRequest request)
    {
        var usual = broker.DelegationTokens.Options.ExpiryTimeMs;
        var period = request.RenewPeriodMs > 0 ? Math.Min(request.RenewPeriodMs, usual) : usual;
        var (error, expiresMs) = await broker.ChangeToken(
            context.Connection, request.Hmac, (id, principal, now) => new RenewToken(id, principal, now, period)).ConfigureAwait(false);
        return new RenewDelegationTokenResponse { ErrorCode = error, ExpiryTimestampMs = expiresMs };
    }
}
