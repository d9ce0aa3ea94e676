using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DescribeDelegationToken, versions 0 to 3 (KIP-48, KIP-373): tokens with their secrets. Everybody sees those that they own, asked for or may renew; others need a right, on the token or on its owner, and are not told what is left out.
/// Errors: DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, DELEGATION_TOKEN_AUTH_DISABLED.
/// </summary>
public sealed class DescribeDelegationTokenHandler(Broker broker)
    : ApiHandler<DescribeDelegationTokenRequest>(DescribeDelegationTokenRequest.MinVersion, DescribeDelegationTokenRequest.MaxVersion)
{
    private const short FirstVersionWithRequester = 3;

    public override IReadOnlyList<Need> Needs { get; } = [Checks(AclOperation.Describe, ResourceType.DelegationToken), Checks(AclOperation.DescribeTokens, ResourceType.User)];

    protected override void Handle(RequestContext context, DescribeDelegationTokenRequest request)
    {
        var response = new DescribeDelegationTokenResponse { ErrorCode = TokenRequests.ProblemOf(context.Connection, broker.DelegationTokens) };
        if (response.ErrorCode == ErrorCode.None)
        {
            var owners = request.Owners?.Select(static owner => new Principal(owner.PrincipalType, owner.PrincipalName).ToString()).ToHashSet();
            response.Tokens = [.. broker.Cluster.Image.Tokens.Values
                .Where(token => owners is null || owners.Any(owner => IsOf(token, owner)))
                .Where(token => MaySee(context, token))
                .Select(token => ToResult(token, context.ApiVersion >= FirstVersionWithRequester))];
        }

        context.Complete(response);
    }

    private static bool IsOf(DelegationToken token, string principal) => token.IsFor(principal) || token.Requester == principal;

    private static bool MaySee(RequestContext context, DelegationToken token) => IsOf(token, context.Connection.Principal.ToString())
        || context.Allows(AclOperation.Describe, Resource.DelegationToken(token.Id)) || context.Allows(AclOperation.DescribeTokens, Resource.User(Principal.Parse(token.Owner)));

    private DescribeDelegationTokenResponse.DescribedDelegationToken ToResult(DelegationToken token, bool withRequester)
    {
        var (owner, requester) = (Principal.Parse(token.Owner), withRequester ? Principal.Parse(token.Requester) : new Principal("", ""));
        return new()
        {
            PrincipalType = owner.Type,
            PrincipalName = owner.Name,
            TokenRequesterPrincipalType = requester.Type,
            TokenRequesterPrincipalName = requester.Name,
            IssueTimestamp = token.IssuedMs,
            ExpiryTimestamp = token.ExpiresMs,
            MaxTimestamp = token.MaxMs,
            TokenId = token.Id,
            Hmac = broker.DelegationTokens.SecretOf(token.Id),
            Renewers = [.. token.Renewers.Select(Principal.Parse).Select(static renewer => new DescribeDelegationTokenResponse.DescribedDelegationTokenRenewer { PrincipalType = renewer.Type, PrincipalName = renewer.Name })],
        };
    }
}
