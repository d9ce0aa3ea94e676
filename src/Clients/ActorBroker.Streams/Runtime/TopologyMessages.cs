using ActorBroker.Coordination.StreamsGroups;
using Description = ActorBroker.Protocol.Messages.StreamsGroupTopologyDescriptionUpdateRequest;
using Heartbeat = ActorBroker.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace ActorBroker.Streams;

/// <summary>Converts a topology to its forms in the protocol. The lists are sorted, because all members must send equal lists.</summary>
internal static class TopologyMessages
{
    private const sbyte SourceType = 1;
    private const sbyte ProcessorType = 2;
    private const sbyte SinkType = 3;

    public static Heartbeat.TopologyData ForJoin(StreamTopology topology, StreamsOptions options)
    {
        var id = options.ApplicationId;
        return new()
        {
            Subtopologies = [.. topology.Subtopologies.Select(Convert).OrderBy(static part => part.SubtopologyId, StringComparer.Ordinal)],
        };

        Heartbeat.Subtopology Convert(SubtopologyDefinition part)
        {
            var (sources, repartitions) = (Names(part.SourceTopics, isInternal: false), Names(part.SourceTopics, isInternal: true));
            return new()
            {
                SubtopologyId = $"{part.Id}",
                SourceTopics = sources,
                RepartitionSinkTopics = Names(part.SinkTopics, isInternal: true),
                RepartitionSourceTopics = repartitions.ConvertAll(name => Topic(
                    name, topology.RepartitionTopics.First(known => known.Topic.Resolve(id) == name).Partitions,
                    RepartitionTopicDefinition.Config())),
                StateChangelogTopics =
                [
                    .. part.Stores.Where(static store => store.Logging)
                        .Select(store => Topic(store.Changelog.Resolve(id), null, store.ChangelogConfig()))
                        .OrderBy(static topic => topic.Name, StringComparer.Ordinal),
                ],
                CopartitionGroups =
                [
                    .. part.CopartitionGroups.Select(group => new Heartbeat.CopartitionGroup
                    {
                        SourceTopics = Names(group, isInternal: false).ConvertAll(name => (short)sources.IndexOf(name)),
                        RepartitionSourceTopics = Names(group, isInternal: true).ConvertAll(name => (short)repartitions.IndexOf(name)),
                    }),
                ],
            };
        }

        List<string> Names(IEnumerable<TopologyTopic> topics, bool isInternal) =>
            [.. topics.Where(topic => topic.IsInternal == isInternal).Select(topic => topic.Resolve(id)).Order(StringComparer.Ordinal)];

        Heartbeat.TopicInfo Topic(string name, int? partitions, SortedDictionary<string, string> config) => new()
        {
            Name = name,
            Partitions = partitions ?? 0,
            ReplicationFactor = options.ReplicationFactor ?? -1, // as in Java, so that both can join one group
            TopicConfigs = [.. config.Select(static entry => new Heartbeat.KeyValue { Key = entry.Key, Value = entry.Value })],
        };
    }

    /// <summary>Returns the form from which the broker's <see cref="TopologySetup"/> derives the topics and tasks.</summary>
    public static StreamsTopology ForSetup(Heartbeat.TopologyData topology)
    {
        return new StreamsTopology(topology.Epoch, [.. topology.Subtopologies.Select(Convert)]);

        static Subtopology Convert(Heartbeat.Subtopology part) => new(
            part.SubtopologyId, [.. part.SourceTopics], [], [.. part.StateChangelogTopics.Select(Topic)], [.. part.RepartitionSinkTopics],
            [.. part.RepartitionSourceTopics.Select(Topic)], [.. part.CopartitionGroups.Select(Group)]);

        static CopartitionGroup Group(Heartbeat.CopartitionGroup group) =>
            new([.. group.SourceTopics], [], [.. group.RepartitionSourceTopics]);

        static StreamsTopic Topic(Heartbeat.TopicInfo topic) => new(
            topic.Name, topic.Partitions, topic.ReplicationFactor,
            [.. topic.TopicConfigs.Select(static config => KeyValuePair.Create(config.Key, config.Value))]);
    }

    public static Description.TopologyDescriptionData Describe(StreamTopology topology, string applicationId)
    {
        return new()
        {
            Subtopologies =
            [
                .. topology.Subtopologies.Select(part =>
                    new Description.TopologyDescriptionSubtopology { SubtopologyId = $"{part.Id}", Nodes = [.. part.Nodes.Select(Node)] }),
            ],
            GlobalStores =
            [
                .. topology.GlobalSubtopologies.Select(part =>
                    new Description.TopologyDescriptionGlobalStore { Source = Node(part.Nodes[0]), Processor = Node(part.Nodes[^1]) }),
            ],
        };

        Description.TopologyDescriptionNode Node(NodeDefinition node) => new()
        {
            Name = node.Name,
            NodeType = node.IsSink ? SinkType : node.SourceTopics.Count > 0 ? SourceType : ProcessorType,
            SourceTopics = [.. node.SourceTopics.Select(topic => topic.Resolve(applicationId))],
            SinkTopic = node.SinkTopic?.Resolve(applicationId),
            Stores = [.. node.Stores],
            Successors = [.. node.Children],
        };
    }
}
