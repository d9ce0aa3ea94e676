using ActorBroker.Metadata;
using ActorBroker.Protocol.Messages;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// AlterConfigs, versions 0 to 2: replaces all settings of a resource (KIP-133); superseded by IncrementalAlterConfigs.
/// Errors: UNKNOWN_TOPIC_OR_PARTITION, INVALID_CONFIG, INVALID_REQUEST; REQUEST_TIMED_OUT
/// when the controller does not answer.
/// </summary>
public sealed class AlterConfigsHandler(Broker broker) : AsyncApiHandler<AlterConfigsRequest>(AlterConfigsRequest.MinVersion, AlterConfigsRequest.MaxVersion)
{
    private readonly ConfigEditor editor = new(broker);

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.AlterConfigs, ResourceType.Topic),
        Checks(AclOperation.AlterConfigs, ResourceType.Group),
        Checks(AclOperation.AlterConfigs, ResourceType.Cluster),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, AlterConfigsRequest request)
    {
        var refused = context.TakeRefused(request.Resources, AclOperation.AlterConfigs, OnSettingsOf)
            .ConvertAll(resource => ToResult(ToEdits(resource).Resource, OnSettingsOf(resource).Refusal, null));
        var answers = await editor.ApplyAsync(request.Resources.Select(ToEdits), request.ValidateOnly).ConfigureAwait(false);
        return new AlterConfigsResponse { Responses = [.. answers.Select(static answer => ToResult(answer.Resource, answer.Error, answer.Message)), .. refused] };
    }

    private static Resource OnSettingsOf(AlterConfigsRequest.AlterConfigsResource resource) => ConfigResources.Of(resource.ResourceType, resource.ResourceName);

    private static AlterConfigsResponse.AlterConfigsResourceResponse ToResult(ConfigResource resource, ErrorCode error, string? message) => new()
    {
        ErrorCode = error,
        ErrorMessage = message,
        ResourceType = (sbyte)resource.Type,
        ResourceName = resource.Name,
    };

    private static ResourceEdits ToEdits(AlterConfigsRequest.AlterConfigsResource resource) => new(
        new ConfigResource((ConfigResourceType)resource.ResourceType, resource.ResourceName),
        [.. resource.Configs.Select(config => new ConfigEdit(config.Name, ConfigOperation.Set, config.Value))],
        Replace: true);
}
