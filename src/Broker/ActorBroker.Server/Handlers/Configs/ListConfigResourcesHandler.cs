using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ListConfigResources, versions 0 and 1: what has settings (KIP-714, KIP-1142). In version 0 subscriptions to clients' metrics, from 1 on of the types that are asked for, or of all: topics and brokers have settings always, groups and
/// subscriptions when somebody has made some. Errors: UNSUPPORTED_VERSION for a type that is not known.
/// </summary>
public sealed class ListConfigResourcesHandler(Broker broker) : ApiHandler<ListConfigResourcesRequest>(ListConfigResourcesRequest.MinVersion, ListConfigResourcesRequest.MaxVersion)
{
    private static readonly ConfigResourceType[] Types =
        [ConfigResourceType.Group, ConfigResourceType.ClientMetrics, ConfigResourceType.BrokerLogger, ConfigResourceType.Broker, ConfigResourceType.Topic];

    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnCluster(AclOperation.DescribeConfigs)];

    protected override void Handle(RequestContext context, ListConfigResourcesRequest request)
    {
        var asked = context.ApiVersion == 0 ? [ConfigResourceType.ClientMetrics]
            : request.ResourceTypes.Count == 0 ? Types
            : request.ResourceTypes.Select(static type => (ConfigResourceType)type).ToArray();
        context.Complete(asked.Except(Types).Any() ? new ListConfigResourcesResponse { ErrorCode = ErrorCode.UnsupportedVersion } : new ListConfigResourcesResponse
        {
            ConfigResources = [.. from type in Types
                                  where asked.Contains(type)
                                  from name in NamesOf(type, context.Connection.Listener.Name)
                                  select new ListConfigResourcesResponse.ConfigResource { ResourceType = (sbyte)type, ResourceName = name }],
        });
    }

    private IEnumerable<string> NamesOf(ConfigResourceType type, string listener)
    {
        var image = broker.Cluster.Image;
        return type switch
        {
            ConfigResourceType.Topic => image.VisibleTopics.Select(static topic => topic.Name).Order(StringComparer.Ordinal),
            ConfigResourceType.Broker or ConfigResourceType.BrokerLogger => broker.VisibleBrokers(listener).Select(static visible => visible.Id.ToString()),
            _ => image.Configs.Keys.Where(resource => resource.Type == type).Select(static resource => resource.Name).Order(StringComparer.Ordinal),
        };
    }
}
