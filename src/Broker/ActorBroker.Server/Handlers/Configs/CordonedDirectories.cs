using ActorBroker.Metadata;
using ActorBroker.Model.Configs;

namespace ActorBroker.Server.Handlers;

/// <summary>The setting <c>cordoned.log.dirs</c> (KIP-1066): the controller does not know a broker's directories, so that only the broker itself can say whether there are such. Clients send it there.</summary>
internal static class CordonedDirectories
{
    /// <summary>What is in the way of a change; null for nothing, and when it changes other settings.</summary>
    public static string? ProblemOf(Broker broker, ResourceEdits edits)
    {
        if (edits.Resource.Type != ConfigResourceType.Broker
            || edits.Edits.FirstOrDefault(static edit => edit.Name == BrokerConfigs.CordonedDirs && edit.Operation is ConfigOperation.Set or ConfigOperation.Append) is not { Value: { } value })
        {
            return null;
        }

        return edits.Resource == ConfigResource.AllBrokers ? $"Cannot update these configs at default cluster level, broker id must be specified: [{BrokerConfigs.CordonedDirs}]"
            : edits.Resource != ConfigResource.Broker(broker.NodeId) ? $"Unexpected broker id, expected {broker.NodeId} or empty string, but received {edits.Resource.Name}"
            : broker.Options.Storage.CordonProblem(ConfigDefinition.SplitList(value));
    }
}
