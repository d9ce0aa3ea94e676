using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>A group and its lag.</summary>
/// <param name="Lag">The lag by topic, including uncommitted partitions.</param>
/// <param name="Uncommitted">The lag of each partition without a committed offset, from the log start offset; null if unknown.</param>
internal sealed record GroupLag(
    SurveyedGroup Group, IReadOnlyDictionary<string, long> Lag, IReadOnlyDictionary<TopicPartition, long?> Uncommitted)
{
    /// <summary>Returns the topics that a group subscribes to, is assigned, or has offsets for.</summary>
    public static IReadOnlyList<string> TopicsOf(SurveyedGroup group) =>
    [
        .. group.Description.Members
            .SelectMany(static member => member.Subscribed.Concat(member.Assignment.Select(static partition => partition.Topic)))
            .Concat(group.Offsets.Select(static offset => offset.Partition.Topic)).Distinct().Order(StringComparer.Ordinal),
    ];

    /// <summary>Returns the lag of each group. Requests log start offsets only for topics with uncommitted records.</summary>
    public static async Task<IReadOnlyList<GroupLag>> MeasureAsync(
        KafkaAdmin admin, IReadOnlyList<SurveyedGroup> groups, ClusterPicture picture, CancellationToken cancellation)
    {
        groups = [.. groups.Select(WithOnlyPositions)];
        var topics = picture.Topics.ToDictionary(static topic => topic.Name);
        var ends = picture.Ends ?? new Dictionary<TopicPartition, long>();
        var uncommitted = groups.Select(group => FindUncommitted(group, topics)).ToList();
        var needed = uncommitted.SelectMany(static partitions => partitions).Where(partition => ends.GetValueOrDefault(partition) > 0)
            .Select(static partition => partition.Topic).Distinct().Select(name => topics[name]).ToList();
        var starts = needed.Count == 0 ? new Dictionary<TopicPartition, long>()
            : await admin.Survey.OffsetsAsync(needed, OffsetSpec.Earliest, cancellation: cancellation).ConfigureAwait(false);
        return [.. groups.Zip(uncommitted, (group, partitions) => Sum(group, ends, partitions.ToDictionary(static key => key, Retained)))];

        long? Retained(TopicPartition partition) =>
            ends.TryGetValue(partition, out var end) && (starts.TryGetValue(partition, out var start) || end == 0)
                ? Math.Max(0, end - start)
                : null;
    }

    private static SurveyedGroup WithOnlyPositions(SurveyedGroup group) => group with
    {
        Offsets = [.. group.Offsets.Where(offset => !QueueServiceOptions.IsHubOrigin(group.Description.GroupId, offset.Partition.Topic))],
    };

    private static List<TopicPartition> FindUncommitted(SurveyedGroup group, Dictionary<string, TopicDescription> topics)
    {
        // Share groups do not commit offsets: the broker reports their lag.
        if (group.Description.Type == "share")
        {
            return [];
        }

        var committed = group.Offsets.Where(static offset => offset.Offset >= 0).Select(static offset => offset.Partition);
        var all = TopicsOf(group).Where(topics.ContainsKey)
            .SelectMany(name => topics[name].Partitions.Select(partition => new TopicPartition(name, partition.Partition)));
        return [.. all.Except(committed)];
    }

    private static GroupLag Sum(
        SurveyedGroup group, IReadOnlyDictionary<TopicPartition, long> ends, Dictionary<TopicPartition, long?> uncommitted)
    {
        var totals = new Dictionary<string, long>();
        foreach (var offset in group.Offsets)
        {
            long? lag = offset.Offset >= 0 && ends.TryGetValue(offset.Partition, out var end) ? Math.Max(0, end - offset.Offset) : null;
            Add(offset.Partition, offset.Lag ?? lag);
        }

        foreach (var (partition, lag) in uncommitted)
        {
            Add(partition, lag);
        }

        return new GroupLag(group, totals, uncommitted);

        void Add(TopicPartition partition, long? lag)
        {
            if (lag is { } known)
            {
                totals[partition.Topic] = totals.GetValueOrDefault(partition.Topic) + known;
            }
        }
    }
}
