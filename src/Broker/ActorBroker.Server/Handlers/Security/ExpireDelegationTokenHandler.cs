using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>ExpireDelegationToken, versions 0 to 2 (KIP-48): a token ends sooner, or at once. Errors: those of RenewDelegationToken.</summary>
public sealed class ExpireDelegationTokenHandler(Broker broker)
    : AsyncApiHandler<ExpireDelegationTokenRequest>(ExpireDelegationTokenRequest.MinVersion, ExpireDelegationTokenRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, ExpireDelegationTokenRequest request)
    {
        var period = request.ExpiryTimePeriodMs;
        var (error, expiresMs) = await broker.ChangeToken(
            context.Connection, request.Hmac, (id, principal, now) => new ExpireToken(id, principal, now, period)).ConfigureAwait(false);
        return new ExpireDelegationTokenResponse { ErrorCode = error, ExpiryTimestampMs = expiresMs };
    }
}
