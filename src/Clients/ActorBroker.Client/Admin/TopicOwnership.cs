using ActorBroker.Model.Inventories;

namespace ActorBroker.Client;

/// <summary>A topic's owner, and whether destructive calls on the topic are rejected.</summary>
internal sealed record TopicOwnership(TopicOwner Owner, bool IsProtected)
{
    private const int MaxTopicsInRequest = 1000;

    /// <summary>Gets the change that lifts a topic's protection.</summary>
    public static ConfigChange Override { get; } = new(TopicOwner.ProtectionSetting, ConfigOperation.Set, "false");

    /// <summary>Returns null if a topic's described settings name no owner.</summary>
    public static TopicOwnership? From(IReadOnlyList<ConfigEntry> entries) =>
        TopicOwner.From(entries.FirstOrDefault(static entry => entry.Name == TopicOwner.Setting)?.Value) is { } owner
            ? new(owner, entries.Any(static entry => entry is { Name: TopicOwner.ProtectionSetting, Value: "true" }))
            : null;

    /// <summary>Returns the owners by topic. Kafka and earlier releases report none, and each needs DescribeConfigs.</summary>
    public static async Task<Dictionary<string, TopicOwnership>> ReadAsync(
        KafkaAdmin admin, IEnumerable<string> topics, CancellationToken cancellation)
    {
        Dictionary<string, TopicOwnership> found = [];
        string[] names = [TopicOwner.Setting, TopicOwner.ProtectionSetting];
        foreach (var chunk in topics.Distinct().Select(ConfigResource.Topic).Chunk(MaxTopicsInRequest))
        {
            foreach (var topic in await admin.DescribeConfigsAsync(chunk, names, cancellation: cancellation).ConfigureAwait(false))
            {
                if (From(topic.Entries) is { } ownership)
                {
                    found[topic.Resource.Name] = ownership;
                }
            }
        }

        return found;
    }
}
