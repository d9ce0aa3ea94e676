using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>All topics and groups as they were a moment ago. What was not looked at yet is null.</summary>
/// <param name="Topics">By name in order.</param>
internal sealed record ClusterPicture(IReadOnlyList<TopicDescription> Topics)
{
    /// <summary>High watermarks.</summary>
    public IReadOnlyDictionary<TopicPartition, long>? Ends { get; init; }

    public IReadOnlyDictionary<string, TopicSettings>? Settings { get; init; }

    public IReadOnlyList<GroupLag>? Groups { get; init; }
}

/// <summary>The settings of a topic that its list shows.</summary>
/// <param name="RetentionMs">Null for ever.</param>
/// <param name="RetentionBytes">Null for no limit.</param>
internal sealed record TopicSettings(long? RetentionMs, long? RetentionBytes, string CleanupPolicy, int MinInsyncReplicas);

/// <summary>A group, and how far it is behind.</summary>
/// <param name="Lag">By topic: records that came after what it has committed.</param>
internal sealed record GroupLag(SurveyedGroup Group, IReadOnlyDictionary<string, long> Lag)
{
    /// <param name="ends">High watermarks; partitions that are not there do not count.</param>
    public static GroupLag Of(SurveyedGroup group, IReadOnlyDictionary<TopicPartition, long> ends)
    {
        var lag = new Dictionary<string, long>();
        foreach (var offset in group.Offsets)
        {
            var known = offset.Offset >= 0 && ends.TryGetValue(offset.Partition, out var end) ? Math.Max(0, end - offset.Offset) : (long?)null;
            if ((offset.Lag ?? known) is { } behind)
            {
                lag[offset.Partition.Topic] = lag.GetValueOrDefault(offset.Partition.Topic) + behind;
            }
        }

        return new GroupLag(group, lag);
    }
}
