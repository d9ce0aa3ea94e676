namespace ActorBroker.Streams;

/// <summary>A topic of a topology. The application id is the prefix of an internal topic's full name.</summary>
internal readonly record struct TopologyTopic(string Name, bool IsInternal = false)
{
    public string Resolve(string applicationId) => IsInternal ? $"{applicationId}-{Name}" : Name;
}

/// <param name="Partitions">The partition count; null if the broker derives it.</param>
internal sealed record RepartitionTopicDefinition(TopologyTopic Topic, int? Partitions)
{
    public static SortedDictionary<string, string> Config() => new(StringComparer.Ordinal)
    {
        ["cleanup.policy"] = "delete",
        ["message.timestamp.type"] = "CreateTime",
        ["retention.ms"] = "-1",
        ["segment.bytes"] = "52428800",
    };
}

/// <summary>A source, processor or sink.</summary>
internal sealed record NodeDefinition(string Name, Func<StreamProcessor> Create)
{
    public IReadOnlyList<string> Parents { get; init; } = [];

    public IReadOnlyList<string> Children { get; init; } = [];

    public IReadOnlyList<string> Stores { get; init; } = [];

    public IReadOnlyList<TopologyTopic> SourceTopics { get; init; } = [];

    /// <summary>Gets whether a negative timestamp drops the record instead of failing the task.</summary>
    public bool HasTimestampExtractor { get; init; }

    /// <summary>Gets the serdes of a source or sink, for the test driver.</summary>
    public (object? Keys, object? Values) Serdes { get; init; }

    public bool IsSink { get; init; }

    /// <summary>Gets a sink's topic; null if each record selects its topic.</summary>
    public TopologyTopic? SinkTopic { get; init; }
}

/// <summary>The nodes that are connected by edges or stores. A task runs one partition of a subtopology.</summary>
/// <param name="Nodes">The nodes, parents before children.</param>
/// <param name="Stores">The stores in the order in which their caches must be flushed.</param>
/// <param name="CopartitionGroups">The sets of source topics that must have equal partition counts.</param>
internal sealed record SubtopologyDefinition(
    int Id,
    IReadOnlyList<NodeDefinition> Nodes,
    IReadOnlyList<StoreDefinition> Stores,
    IReadOnlyList<IReadOnlyList<TopologyTopic>> CopartitionGroups)
{
    public IEnumerable<TopologyTopic> SourceTopics => Nodes.SelectMany(static node => node.SourceTopics);

    public IEnumerable<TopologyTopic> SinkTopics => Nodes.Select(static node => node.SinkTopic).OfType<TopologyTopic>().Distinct();

    /// <summary>Returns the names of a node and its descendants, without those that only follow <paramref name="stopAt"/>.</summary>
    public HashSet<string> Reachable(string start, string? stopAt = null)
    {
        HashSet<string> names = [start];
        foreach (var node in Nodes)
        {
            if (node.Name != stopAt && names.Contains(node.Name))
            {
                names.UnionWith(node.Children);
            }
        }

        return names;
    }

    public IEnumerable<string> StoresOf(HashSet<string> names) =>
        Nodes.Where(node => names.Contains(node.Name)).SelectMany(static node => node.Stores);
}
