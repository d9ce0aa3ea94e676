using ActorBroker.Metadata;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Sasl;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// AlterUserScramCredentials, version 0 (KIP-554): sets and removes passwords, each user for themselves. Only what is needed to check a password goes on to the controller. Errors: UNACCEPTABLE_CREDENTIAL,
/// UNSUPPORTED_SASL_MECHANISM, DUPLICATE_RESOURCE, RESOURCE_NOT_FOUND; REQUEST_TIMED_OUT when the controller does not answer.
/// </summary>
public sealed class AlterUserScramCredentialsHandler(Broker broker)
    : AsyncApiHandler<AlterUserScramCredentialsRequest>(AlterUserScramCredentialsRequest.MinVersion, AlterUserScramCredentialsRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnCluster(AclOperation.Alter)];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, AlterUserScramCredentialsRequest request)
    {
        var command = new AlterScram(
        [
            .. request.Deletions.Select(static deletion => new ScramChange(deletion.Name, (ScramMechanism)deletion.Mechanism, null)),
            .. request.Upsertions.Select(ChangeOf),
        ]);
        var answer = await broker.AskController<AlterScramReply>(command).ConfigureAwait(false);
        return new AlterUserScramCredentialsResponse
        {
            Results = answer.Reply is { } reply
                ? [.. reply.Users.Select(static user => ToResult(user.User, user.Verdict.ToErrorCode(), user.Verdict.Message))]
                : ToAll(request, answer.Error, answer.Message),
        };
    }

    protected override IApiResponse Refuse(RequestContext context, AlterUserScramCredentialsRequest request, ErrorCode error) =>
        new AlterUserScramCredentialsResponse { Results = ToAll(request, error, null) };

    private static ScramChange ChangeOf(AlterUserScramCredentialsRequest.ScramCredentialUpsertion upsertion) =>
        ScramImport.TryRead(upsertion.Mechanism, upsertion.SaltedPassword.Span, upsertion.Salt.Span, upsertion.Iterations) is { } imported
            ? new ScramChange(upsertion.Name, (ScramMechanism)(upsertion.Mechanism - ScramImport.MechanismOffset), imported)
            : new ScramChange(upsertion.Name, (ScramMechanism)upsertion.Mechanism, CredentialOf(upsertion));

    private static ScramCredential CredentialOf(AlterUserScramCredentialsRequest.ScramCredentialUpsertion upsertion) =>
        ScramKeys.CredentialOf((ScramMechanism)upsertion.Mechanism, upsertion.SaltedPassword.Span, upsertion.Salt.ToArray(), upsertion.Iterations);

    private static List<AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult> ToAll(AlterUserScramCredentialsRequest request, ErrorCode error, string? message) =>
        [.. request.Deletions.Select(static deletion => deletion.Name).Concat(request.Upsertions.Select(static upsertion => upsertion.Name)).Distinct().Select(user => ToResult(user, error, message))];

    private static AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult ToResult(string user, ErrorCode error, string? message) =>
        new() { User = user, ErrorCode = error, ErrorMessage = message };
}
