using ActorBroker.Metadata;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DescribeUserScramCredentials, version 0 (KIP-554): for which mechanisms users have passwords, and nothing of the passwords. Errors: RESOURCE_NOT_FOUND for an unknown user, DUPLICATE_RESOURCE for one who is named twice.
/// </summary>
public sealed class DescribeUserScramCredentialsHandler(Broker broker)
    : ApiHandler<DescribeUserScramCredentialsRequest>(DescribeUserScramCredentialsRequest.MinVersion, DescribeUserScramCredentialsRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnCluster(AclOperation.Describe)];

    protected override void Handle(RequestContext context, DescribeUserScramCredentialsRequest request)
    {
        var image = broker.Cluster.Image;
        var users = request.Users is { Count: > 0 } named
            ? named.GroupBy(static user => user.Name).Select(user => Describe(image, user.Key, isTwice: user.Count() > 1))
            : image.Credentials.Keys.Select(static login => login.User).Distinct().Order(StringComparer.Ordinal).Select(user => Describe(image, user, isTwice: false));
        context.Complete(new DescribeUserScramCredentialsResponse { Results = [.. users] });
    }

    private static DescribeUserScramCredentialsResponse.DescribeUserScramCredentialsResult Describe(ClusterImage image, string user, bool isTwice)
    {
        var known = Enum.GetValues<ScramMechanism>().Where(mechanism => image.Credentials.ContainsKey((user, mechanism))).ToList();
        var (error, message) = isTwice ? (ErrorCode.DuplicateResource, $"Cannot describe SCRAM credentials for the same user twice in a single request: {user}")
            : known.Count == 0 ? (ErrorCode.ResourceNotFound, $"Attempt to describe a user credential that does not exist: {user}")
            : (ErrorCode.None, null);
        return new()
        {
            User = user,
            ErrorCode = error,
            ErrorMessage = message,
            CredentialInfos = error == ErrorCode.None
                ? [.. known.Select(mechanism => new DescribeUserScramCredentialsResponse.CredentialInfo { Mechanism = (sbyte)mechanism, Iterations = image.Credentials[(user, mechanism)].Iterations })]
                : [],
        };
    }
}
