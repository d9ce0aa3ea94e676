using ActorBroker.Coordination.StreamsGroups;
using Value = ActorBroker.Protocol.GroupRecords.StreamsGroupTopologyValue;

namespace ActorBroker.InternalTopics;

/// <summary>The topology of a streams group, as its record has it.</summary>
internal static class StreamsTopologyCodec
{
    public static StreamsTopology FromValue(Value value) => new(value.Epoch, [.. value.Subtopologies.Select(static part => new Subtopology(
        part.SubtopologyId, [.. part.SourceTopics], [.. part.SourceTopicRegex], [.. part.StateChangelogTopics.Select(FromValue)], [.. part.RepartitionSinkTopics], [.. part.RepartitionSourceTopics.Select(FromValue)],
        [.. part.CopartitionGroups.Select(static group => new CopartitionGroup([.. group.SourceTopics], [.. group.SourceTopicRegex], [.. group.RepartitionSourceTopics]))]))]);

    public static Value ToValue(StreamsTopology topology, byte[]? description) => new()
    {
        Description = description ?? [],
        Epoch = topology.Epoch,
        Subtopologies = [.. topology.Subtopologies.Select(static part => new Value.Subtopology
        {
            SubtopologyId = part.Id,
            SourceTopics = [.. part.SourceTopics],
            SourceTopicRegex = [.. part.SourceExpressions],
            StateChangelogTopics = [.. part.ChangelogTopics.Select(ToValue)],
            RepartitionSinkTopics = [.. part.RepartitionSinks],
            RepartitionSourceTopics = [.. part.RepartitionSources.Select(ToValue)],
            CopartitionGroups = [.. part.CopartitionGroups.Select(static group => new Value.CopartitionGroup
            {
                SourceTopics = [.. group.SourceTopics],
                SourceTopicRegex = [.. group.SourceExpressions],
                RepartitionSourceTopics = [.. group.RepartitionSources],
            })],
        })],
    };

    private static StreamsTopic FromValue(Value.TopicInfo topic) =>
        new(topic.Name, topic.Partitions, topic.ReplicationFactor, [.. topic.TopicConfigs.Select(static config => KeyValuePair.Create(config.Key, config.Value))]);

    private static Value.TopicInfo ToValue(StreamsTopic topic) => new()
    {
        Name = topic.Name,
        Partitions = topic.Partitions,
        ReplicationFactor = topic.ReplicationFactor,
        TopicConfigs = [.. topic.Configs.Select(static config => new Value.TopicConfig { Key = config.Key, Value = config.Value })],
    };
}
