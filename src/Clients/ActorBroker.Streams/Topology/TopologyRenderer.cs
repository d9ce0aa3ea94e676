namespace ActorBroker.Streams;

/// <summary>Renders a topology as text and as a diagram.</summary>
internal static class TopologyRenderer
{
    public static string Text(StreamTopology topology)
    {
        var lines = new List<string> { "Topologies:" };
        foreach (var (part, isGlobal) in PartsOf(topology))
        {
            var indent = lines.Count == 1 ? "   " : "  ";
            lines.Add($"{indent}Sub-topology: {part.Id}{(isGlobal ? " for global store (will not generate tasks)" : "")}");

            // Kafka Streams lists the nodes with the most descendants first.
            var weights = new Dictionary<string, double>();
            foreach (var node in part.Nodes.Reverse())
            {
                weights[node.Name] = 1 + node.Children.Sum(child => weights[child]);
            }

            var ordered = part.Nodes.OrderByDescending(node => weights[node.Name]).ThenBy(static node => node.Name, StringComparer.Ordinal);
            lines.AddRange([.. ordered.SelectMany(LinesOf), ""]);
        }

        return string.Join('\n', lines);
    }

    public static string Mermaid(StreamTopology topology)
    {
        var lines = new List<string> { "flowchart TD" };
        var edges = new List<string>();
        var ids = new Dictionary<string, int>();
        foreach (var (part, isGlobal) in PartsOf(topology))
        {
            lines.Add($"  subgraph part{part.Id} [\"{(isGlobal ? "Global table" : "Subtopology")} {part.Id}\"]");
            lines.AddRange(part.Nodes.Select(node => $"    {Id("node", node.Name)}[\"{node.Name}\"]"));
            lines.AddRange(part.Stores.Select(store => $"    {Id("store", store.Name)}[(\"{store.Name}\")]"));
            lines.Add("  end");
            foreach (var node in part.Nodes)
            {
                var id = Id("node", node.Name);
                edges.AddRange(node.SourceTopics.Select(topic => $"  {Topic(topic)} --> {id}"));
                edges.AddRange(node.Children.Select(child => $"  {id} --> {Id("node", child)}"));
                edges.AddRange(node.Stores.Select(store => $"  {id} -.- {Id("store", store)}"));
                if (node.SinkTopic is { } output)
                {
                    edges.Add($"  {id} --> {Topic(output)}");
                }
            }
        }

        return string.Join('\n', [.. lines, .. edges, ""]);

        string Topic(TopologyTopic topic) => $"{Id(topic.IsInternal ? "internal" : "topic", topic.Name)}([\"{topic.Name}\"])";

        // Names are only labels, since a name such as "end" is not a valid Mermaid id.
        string Id(string kind, string name)
        {
            ids.TryAdd($"{kind} {name}", ids.Count);
            return kind + ids[$"{kind} {name}"];
        }
    }

    private static IEnumerable<(SubtopologyDefinition Part, bool IsGlobal)> PartsOf(StreamTopology topology) =>
        topology.Subtopologies.Concat(topology.GlobalSubtopologies).OrderBy(static part => part.Id)
            .Select(part => (part, topology.GlobalSubtopologies.Contains(part)));

    private static IEnumerable<string> LinesOf(NodeDefinition node)
    {
        if (node.IsSink)
        {
            yield return $"    Sink: {node.Name} ({(node.SinkTopic is { } topic ? $"topic: {topic.Name}" : "extractor class: dynamic")})";
        }
        else
        {
            yield return node.Parents is []
                ? $"    Source: {node.Name} (topics: [{string.Join(", ", node.SourceTopics.Select(static topic => topic.Name))}])"
                : $"    Processor: {node.Name} (stores: [{string.Join(", ", node.Stores)}])";
            yield return $"      --> {string.Join(", ", node.Children.DefaultIfEmpty("none"))}";
        }

        if (node.Parents is not [])
        {
            yield return $"      <-- {string.Join(", ", node.Parents)}";
        }
    }
}
