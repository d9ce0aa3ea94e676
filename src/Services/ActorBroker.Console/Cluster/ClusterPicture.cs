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
