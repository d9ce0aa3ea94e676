using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Requests the topology description of a streams group from its coordinator.</summary>
internal static class TopologyDescriber
{
    private const sbyte StoreFailed = 2;

    public static async Task<TopologyDescription?> DescribeAsync(BrokerConnection coordinator, string groupId, CancellationToken cancellation)
    {
        var isSupported = coordinator.Versions.Choose(ApiKey.StreamsGroupDescribe) > 0;
        var request = new StreamsGroupDescribeRequest { GroupIds = [groupId], IncludeTopologyDescription = isSupported };
        var group = (await coordinator.SendAsync<StreamsGroupDescribeResponse>(request, cancellation).ConfigureAwait(false)).Groups.Single();
        KafkaAdmin.ThrowIfMoved(group.ErrorCode);
        KafkaException.ThrowIf(group.ErrorCode, $"streams group {groupId}");
        if (group.TopologyDescriptionStatus == StoreFailed)
        {
            throw new KafkaException(ErrorCode.UnknownServerError, $"The broker failed to read the topology description of group {groupId}.");
        }

        return group.TopologyDescription is not { } description ? null : new TopologyDescription(
            description.Subtopologies.ConvertAll(static part => new SubtopologyDescription(part.SubtopologyId, ToNodes(part.Nodes))),
            [
                .. from store in description.GlobalStores
                   let nodes = ToNodes([store.Source, store.Processor])
                   select new GlobalStoreDescription(nodes[0], nodes[1]),
            ]);
    }

    private static List<TopologyNode> ToNodes(List<StreamsGroupDescribeResponse.TopologyDescriptionNode> nodes)
    {
        var predecessors = nodes.SelectMany(static node => node.Successors, static (node, next) => (From: node.Name, To: next))
            .ToLookup(static edge => edge.To, static edge => edge.From);
        return nodes.ConvertAll(node => new TopologyNode(
            node.Name, node.NodeType switch { 1 => "source", 2 => "processor", 3 => "sink", _ => "unknown" },
            node.SinkTopic is { } topic ? [topic] : node.SourceTopics, node.Stores, node.Successors, [.. predecessors[node.Name]]));
    }
}
