using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Groups;

/// <summary>Prints the topologies of streams groups in the format of kafka-streams-groups.</summary>
internal sealed class TopologyPrinter(CommandContext context, KafkaAdmin admin)
{
    public async Task<int> RunAsync(string[] groupIds, bool isJson, CancellationToken cancellation)
    {
        var shown = new List<object>();
        foreach (var groupId in groupIds)
        {
            if (await FindAsync(groupId, cancellation) is not { } topology)
            {
                continue;
            }

            shown.Add(new { Group = groupId, topology.Subtopologies, topology.GlobalStores });
            if (!isJson)
            {
                context.Line(groupIds.Length > 1 ? $"Topologies of group {groupId}:" : "Topologies:");
                Print(topology);
            }
        }

        if (isJson)
        {
            context.Json(shown);
        }

        return shown.Count == groupIds.Length ? ExitCode.Ok : ExitCode.Failed;
    }

    private static string Names(IReadOnlyList<string> names, string ifEmpty = "") =>
        names.Count == 0 ? ifEmpty : string.Join(", ", names.Order(StringComparer.Ordinal));

    private async Task<TopologyDescription?> FindAsync(string groupId, CancellationToken cancellation)
    {
        try
        {
            if (await admin.DescribeTopologyAsync(groupId, cancellation) is { } topology)
            {
                return topology;
            }

            context.Error.WriteLine($"Error: No topology description is stored for streams group '{groupId}'. "
                + "Kafka Streams 4.4 and later send it unless topology.description.push.enabled is false.");
        }
        catch (KafkaException e) when (e.Error == ErrorCode.GroupIdNotFound)
        {
            context.Error.WriteLine($"Error: Streams group '{groupId}' does not exist.");
        }

        return null;
    }

    private void Print(TopologyDescription topology)
    {
        foreach (var part in topology.Subtopologies)
        {
            Print($"   Sub-topology: {part.Id}", part.Nodes);
        }

        foreach (var (index, store) in topology.GlobalStores.Index())
        {
            Print($"  Sub-topology: {topology.Subtopologies.Count + index} for global store (will not generate tasks)",
                [store.Source, store.Processor]);
        }
    }

    private void Print(string heading, IReadOnlyList<TopologyNode> nodes)
    {
        context.Line(heading);
        foreach (var node in nodes)
        {
            context.Line(node.Type switch
            {
                "source" => $"    Source: {node.Name} (topics: [{Names(node.Topics)}])",
                "sink" => $"    Sink: {node.Name} (topic: {Names(node.Topics, "null")})",
                _ => $"    Processor: {node.Name} (stores: [{Names(node.Stores)}])",
            });
            if (node.Type != "sink")
            {
                context.Line($"      --> {Names(node.Successors, "none")}");
            }

            if (node.Type != "source")
            {
                context.Line($"      <-- {Names(node.Predecessors, "none")}");
            }
        }

        context.Line();
    }
}
