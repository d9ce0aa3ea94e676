using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Protocol.Messages;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// IncrementalAlterConfigs, versions 0 and 1: sets, deletes, appends to and subtracts from single settings (KIP-339), each
/// resource as a whole or not at all. Operation 100 is ours: it compares a setting with the value that it is expected to have.
/// Errors: UNKNOWN_TOPIC_OR_PARTITION, INVALID_CONFIG, INVALID_REQUEST; INVALID_UPDATE_VERSION when a setting was not what was
/// expected; REQUEST_TIMED_OUT when the controller does not answer.
/// </summary>
public sealed class IncrementalAlterConfigsHandler(Broker broker)
    : AsyncApiHandler<IncrementalAlterConfigsRequest>(IncrementalAlterConfigsRequest.MinVersion, IncrementalAlterConfigsRequest.MaxVersion)
{
    /// <summary>An operation that Kafka does not have: it changes nothing, and names the value that a setting has to have.</summary>
    private const sbyte Expect = 100;

    private readonly ConfigEditor editor = new(broker);

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.AlterConfigs, ResourceType.Topic),
        Checks(AclOperation.AlterConfigs, ResourceType.Group),
        Checks(AclOperation.AlterConfigs, ResourceType.Cluster),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, IncrementalAlterConfigsRequest request)
    {
        var refused = context.TakeRefused(request.Resources, AclOperation.AlterConfigs, OnSettingsOf)
            .ConvertAll(resource => ToResult(ToEdits(resource).Resource, OnSettingsOf(resource).Refusal, null));
        var assigns = context.MayAssignCreators(from resource in request.Resources from config in resource.Configs select config.Name);
        var answers = await editor.ApplyAsync(request.Resources.Select(ToEdits), request.ValidateOnly, context.Connection.IsNode, assigns)
            .ConfigureAwait(false);
        return new IncrementalAlterConfigsResponse { Responses = [.. answers.Select(static answer => ToResult(answer.Resource, answer.Error, answer.Message)), .. refused] };
    }

    private static Resource OnSettingsOf(IncrementalAlterConfigsRequest.AlterConfigsResource resource) => ConfigResources.Of(resource.ResourceType, resource.ResourceName);

    private static IncrementalAlterConfigsResponse.AlterConfigsResourceResponse ToResult(ConfigResource resource, ErrorCode error, string? message) => new()
    {
        ErrorCode = error,
        ErrorMessage = message,
        ResourceType = (sbyte)resource.Type,
        ResourceName = resource.Name,
    };

    private static ResourceEdits ToEdits(IncrementalAlterConfigsRequest.AlterConfigsResource resource)
    {
        var expected = resource.Configs.Where(static config => config.ConfigOperation == Expect).DistinctBy(static config => config.Name).ToImmutableSortedDictionary(static config => config.Name, static config => config.Value);
        return new(
            new ConfigResource((ConfigResourceType)resource.ResourceType, resource.ResourceName),
            [.. resource.Configs.Where(static config => config.ConfigOperation != Expect).Select(static config => new ConfigEdit(config.Name, (ConfigOperation)config.ConfigOperation, config.Value))],
            Replace: false) { Expected = expected.IsEmpty ? null : expected };
    }
}
