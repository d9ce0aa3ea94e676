using System.Text.Json;
using ActorBroker.Metadata;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Transactions;

namespace ActorBroker.Server.Handlers;

/// <summary>Changes the state of topics that are being restored, for a caller with the required permissions.</summary>
internal delegate Task<(ErrorCode Error, string? Message)> RestoreOperation(
    BackupAction action, BackupArguments arguments, CallerIdentity caller);

/// <summary>
/// BackupControl, version 0: ActorBroker's private API for backups and restores. Listing needs Describe on the cluster. Everything else
/// needs Alter, because it delays other clients' commits, or allows batches with any producer id and transaction markers.
/// </summary>
internal sealed class BackupControlHandler(Broker broker, CommitGate commits, RestoreOperation run)
    : AsyncApiHandler<BackupControlRequest>(0, 0)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Describe, ResourceType.Cluster),
        Checks(AclOperation.Alter, ResourceType.Cluster),
        Checks(AclOperation.Create, ResourceType.Cluster),
        Checks(AclOperation.Create, ResourceType.Topic),
        Checks(AclOperation.Describe, ResourceType.Topic),
        Checks(AclOperation.Write, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, BackupControlRequest request)
    {
        var operation = request.Action == BackupAction.List ? AclOperation.Describe : AclOperation.Alter;
        if (context.Check(operation, Resource.Cluster) is var error and not ErrorCode.None)
        {
            return Failed(error, $"{request.Action} needs {operation} on the cluster.");
        }

        if (Parse(request.Json) is not { } arguments)
        {
            return Failed(ErrorCode.InvalidRequest, $"The arguments of {request.Action} are malformed.");
        }

        return request.Action switch
        {
            BackupAction.List =>
                Reply(new(Describe(name => context.Allows(AclOperation.Describe, Resource.Topic(name))), Obstacle(context))),
            BackupAction.HoldCommits => Reply(new([], IsHeld: await commits.HoldAsync(arguments.HoldId).ConfigureAwait(false))),
            BackupAction.ReleaseCommits => Reply(new([], IsHeld: commits.Release(arguments.HoldId))),
            BackupAction.Begin or BackupAction.Finish or BackupAction.FinishAsMirrors =>
                await ChangeAsync(context, request.Action, arguments).ConfigureAwait(false),
            _ => Failed(ErrorCode.InvalidRequest, $"This broker does not know the backup action {request.Action}. Upgrade it."),
        };
    }

    private static BackupControlResponse Failed(ErrorCode error, string? message) => new() { ErrorCode = error, ErrorMessage = message };

    private static BackupControlResponse Reply(BackupReply reply) =>
        new() { Json = JsonSerializer.SerializeToUtf8Bytes(reply, BackupApiJson.Default.BackupReply) };

    private static BackupArguments? Parse(byte[] json)
    {
        try
        {
            var arguments = JsonSerializer.Deserialize(json, BackupApiJson.Default.BackupArguments);
            return arguments?.Topics.Any(static topic => topic is null) == false ? arguments : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task<BackupControlResponse> ChangeAsync(RequestContext context, BackupAction action, BackupArguments arguments)
    {
        if (Obstacle(context) is { } obstacle)
        {
            return Failed(ErrorCode.InvalidRequest, $"Offsets cannot be preserved: {obstacle}");
        }

        var names = arguments.Topics.Select(static topic => topic.Name).ToHashSet();
        foreach (var name in names)
        {
            if (context.Check(AclOperation.Write, Resource.Topic(name)) != ErrorCode.None
                || (action == BackupAction.Begin && !context.Allows(AclOperation.Create, Resource.Cluster)
                    && context.Check(AclOperation.Create, Resource.Topic(name)) != ErrorCode.None))
            {
                return Failed(ErrorCode.TopicAuthorizationFailed, $"A restore needs Create and Write on topic '{name}'.");
            }
        }

        var caller = context.Connection.Principal.ToCaller(context.Connection.Remote.Address);
        var (error, message) = await Task.Run(() => run(action, arguments, caller)).ConfigureAwait(false);
        var response = error == ErrorCode.None ? Reply(new(Describe(names.Contains))) : Failed(error, message);
        response.AuditedTopics = [.. names];
        return response;
    }

    private string? Obstacle(RequestContext context) => RestoreLink.Find(broker.Cluster.Image, RestoreLink.Link.Id) is null
        ? $"the cluster needs the feature {BackupApis.Feature} {BackupApis.Level}. Upgrade all nodes, then run "
            + $"'actorbroker features --upgrade --feature {BackupApis.Feature}={BackupApis.Level}'."
        : context.Allows(AclOperation.Alter, Resource.Cluster) ? null : "the principal needs Alter on the cluster.";

    private List<RestoringTopic> Describe(Func<string, bool> includes)
    {
        var image = broker.Cluster.Image;
        return
        [
            .. from mirror in image.MirrorsOf(RestoreLink.Link.Id)
               let topic = image.FindTopic(mirror.Id)!
               where includes(topic.Name)
               select new RestoringTopic(
                   topic.Name, topic.Id.Value, mirror.SourceName, mirror.AcceptsMirrorAppends, !mirror.IsReadOnly,
                   [.. mirror.Partitions.Values.Select(static partition => partition.SwitchOffset)]),
        ];
    }
}
