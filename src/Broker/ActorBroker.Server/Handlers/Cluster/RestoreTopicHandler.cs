using System.Text.Json;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// RestoreTopic, version 0: ActorBroker's private API for tiered storage. It needs Alter on the cluster, because the store can hold
/// other clusters' topics, and the permission to create the topic. Errors: INVALID_CONFIG without a store, and INVALID_REQUEST.
/// </summary>
internal sealed class RestoreTopicHandler(Broker broker) : AsyncApiHandler<RestoreTopicRequest>(0, 0)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Alter, ResourceType.Cluster),
        Checks(AclOperation.Create, ResourceType.Cluster),
        Checks(AclOperation.Create, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, RestoreTopicRequest request)
    {
        if (context.Check(AclOperation.Alter, Resource.Cluster) is var error and not ErrorCode.None)
        {
            return Failed(error, "A restore needs Alter on the cluster.");
        }

        if (Parse(request.Json) is not { } arguments)
        {
            return Failed(ErrorCode.InvalidRequest, "The arguments are not valid JSON.");
        }

        if (arguments.Topic is { } topic && !context.Allows(AclOperation.Create, Resource.Cluster)
            && context.Check(AclOperation.Create, Resource.Topic(topic)) is var denied and not ErrorCode.None)
        {
            return Failed(denied, "A restore needs Create on the topic or the cluster.");
        }

        if (broker.RemoteStore is not { } store)
        {
            return Failed(ErrorCode.InvalidConfig, "The broker has no remote store. Set tiering.store on every node.");
        }

        var status = await store.RestoreAsync(arguments).ConfigureAwait(false);
        return new RestoreTopicResponse
        {
            Json = JsonSerializer.SerializeToUtf8Bytes(status, RestoreTopicJson.Default.TopicRestoreStatus),
            AuditedTopic = arguments is { IsPoll: false, DryRun: false } ? arguments.Topic : null,
        };
    }

    private static RestoreTopicResponse Failed(ErrorCode error, string message) => new() { ErrorCode = error, ErrorMessage = message };

    private static TopicRestoreArguments? Parse(byte[] json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, RestoreTopicJson.Default.TopicRestoreArguments);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
