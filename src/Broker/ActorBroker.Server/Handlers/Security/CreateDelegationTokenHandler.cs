using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// CreateDelegationToken, versions 0 to 3 (KIP-48), from 3 for others (KIP-373): a token that stands for its owner until it expires. Errors: DELEGATION_TOKEN_REQUEST_NOT_ALLOWED to who has not logged in, or with a token;
/// DELEGATION_TOKEN_AUTHORIZATION_FAILED, DELEGATION_TOKEN_AUTH_DISABLED, INVALID_PRINCIPAL_TYPE for renewers that are no users.
/// </summary>
public sealed class CreateDelegationTokenHandler(Broker broker)
    : AsyncApiHandler<CreateDelegationTokenRequest>(CreateDelegationTokenRequest.MinVersion, CreateDelegationTokenRequest.MaxVersion)
{
    private const short FirstVersionForOthers = 3;

    /// <summary>Everybody who has logged in may make tokens, and all nodes remember them.</summary>
    private const int MostNameChars = 10_000;

    public override IReadOnlyList<Need> Needs { get; } = [Checks(AclOperation.CreateTokens, ResourceType.User)];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, CreateDelegationTokenRequest request)
    {
        var requester = context.Connection.Principal;
        var owner = string.IsNullOrEmpty(request.OwnerPrincipalName) ? requester : new Principal(request.OwnerPrincipalType ?? Principal.UserType, request.OwnerPrincipalName);
        var response = new CreateDelegationTokenResponse
        {
            PrincipalType = owner.Type,
            PrincipalName = owner.Name,
        };
        if (context.ApiVersion >= FirstVersionForOthers)
        {
            (response.TokenRequesterPrincipalType, response.TokenRequesterPrincipalName) = (requester.Type, requester.Name);
        }

        // A token has no groups, so a member of a group could bypass the group's deny ACLs with it.
        var isOwn = owner.IsSameUser(requester);
        response.ErrorCode = !context.Connection.MayAskForTokens() || (isOwn && !requester.Groups.IsEmpty)
            ? ErrorCode.DelegationTokenRequestNotAllowed
            : !isOwn && context.Check(AclOperation.CreateTokens, Resource.User(owner)) is var refusal and not ErrorCode.None ? refusal
            : !broker.DelegationTokens.AreEnabled ? ErrorCode.DelegationTokenAuthDisabled
            : request.Renewers.Exists(static renewer => renewer.PrincipalType != Principal.UserType) ? ErrorCode.InvalidPrincipalType
            : owner.Type.Length + owner.Name.Length + requester.Name.Length
                + request.Renewers.Sum(static renewer => (long)renewer.PrincipalName.Length + 1) > MostNameChars ? ErrorCode.InvalidRequest
            : ErrorCode.None;
        if (response.ErrorCode != ErrorCode.None)
        {
            return response;
        }

        var (error, token) = await broker.MakeTokenAsync(
            owner, requester, [.. request.Renewers.Select(static renewer => new Principal(renewer.PrincipalType, renewer.PrincipalName).ToString())], request.MaxLifetimeMs).ConfigureAwait(false);
        response.ErrorCode = error;
        if (response.ErrorCode == ErrorCode.None)
        {
            (response.TokenId, response.Hmac) = (token.Id, broker.DelegationTokens.SecretOf(token.Id));
            (response.IssueTimestampMs, response.ExpiryTimestampMs, response.MaxTimestampMs) = (token.IssuedMs, token.ExpiresMs, token.MaxMs);
        }

        return response;
    }
}
