using ActorBroker.Metadata;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Configs;

/// <summary>What the rights on a resource's settings are given on.</summary>
internal static class ConfigResources
{
    /// <summary>Settings of brokers, their loggers and clients' metrics are the cluster's.</summary>
    public static Resource Of(sbyte type, string name) => (ConfigResourceType)type switch
    {
        ConfigResourceType.Topic => Resource.Topic(name),
        ConfigResourceType.Group => Resource.Group(name),
        _ => Resource.Cluster,
    };
}
