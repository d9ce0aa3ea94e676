using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Reading;

/// <summary>A tail's positions as text: <c>0:17,1:4@TOPIC-ID:3,0</c>. The topic id and the leader epochs are optional.</summary>
internal static class TailEventId
{
    /// <param name="topicId">The topic that is being read. Positions in its predecessor stand for its start.</param>
    /// <param name="hasEpochs">False while a node of release 0.5.0, which rejects them, may receive the id.</param>
    public static string Format(Dictionary<TopicPartition, LogPosition> positions, Guid topicId, bool hasEpochs)
    {
        var offsets = string.Join(',', positions.Select(one => $"{one.Key.Partition}:{InTopic(one.Value).Offset}"));
        return hasEpochs ? $"{offsets}@{topicId:N}:{string.Join(',', positions.Values.Select(one => InTopic(one).LeaderEpoch))}" : offsets;

        LogPosition InTopic(LogPosition position) => position.MayBeIn(topicId) ? position : LogPosition.At(0);
    }

    public static Dictionary<TopicPartition, LogPosition> Parse(string text, TopicDescription topic)
    {
        var parts = text.Split('@', 2);
        var items = parts[0].Split(',');
        var (id, epochs) = parts is [_, var log]
            ? log.Split(':') is [var first, var second] ? (first, second.Split(',')) : throw Invalid()
            : ($"{Guid.Empty:N}", Array.ConvertAll(items, static _ => "-1"));
        Dictionary<TopicPartition, LogPosition> positions = [];
        foreach (var (item, epoch) in items.Length == epochs.Length ? items.Zip(epochs) : throw Invalid())
        {
            if (item.Split(':') is not [var left, var right]
                || !int.TryParse(left, NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
                || LogPosition.Parse($"{right}@{id}:{epoch}") is not { } position
                || !positions.TryAdd(new(topic.Name, partition), position))
            {
                throw Invalid();
            }

            // A recreated topic can have fewer partitions than an id lists.
            if (position.TopicId == Guid.Empty)
            {
                RestErrors.CheckPartition(topic, partition);
            }
        }

        return positions;
    }

    private static ServiceException Invalid() =>
        RestErrors.Create(400, "Last-Event-ID must be the id of an event from this tail, or offsets such as 0:17,1:4.");
}
