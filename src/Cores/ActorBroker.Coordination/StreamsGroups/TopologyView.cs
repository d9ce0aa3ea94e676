using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>What the topology of a group comes to, found anew only when the topics of the cluster have changed.</summary>
internal sealed class TopologyView(ITopicCatalog topics)
{
    private long version = -1;
    private StreamsTopology? seen;
    private ConfiguredTopology configured = new();
    private long hash;

    public ITopicCatalog Topics => topics;

    public ConfiguredTopology Of(StreamsTopology topology)
    {
        Look(topology);
        return configured;
    }

    /// <summary>Differs when one of the topology's topics does.</summary>
    public long HashOf(StreamsTopology topology)
    {
        Look(topology);
        return hash;
    }

    /// <summary>The partitions that belong to tasks, by topic; of topics with fewer partitions than there are tasks, those that exist.</summary>
    public IReadOnlyList<KeyValuePair<string, IReadOnlyList<int>>> PartitionsOf(StreamsTopology topology, IReadOnlyCollection<TaskId> tasks) =>
    [
        .. from part in topology.Subtopologies
           let partitions = tasks.Where(task => task.Subtopology == part.Id).Select(static task => task.Partition).ToArray()
           where partitions.Length > 0
           from name in part.Sources
           let count = topics.Find(name)?.PartitionCount ?? 0
           select KeyValuePair.Create<string, IReadOnlyList<int>>(name, [.. partitions.Where(partition => partition < count)]),
    ];

    private void Look(StreamsTopology topology)
    {
        var now = topics.Version;
        if (now == version && ReferenceEquals(topology, seen))
        {
            return;
        }

        configured = TopologySetup.Of(topology, name => topics.Find(name)?.PartitionCount);
        hash = topics.HashOf(topology.RequiredTopics.Select(topics.Find).OfType<CatalogTopic>());
        (version, seen) = (now, topology);
    }
}
