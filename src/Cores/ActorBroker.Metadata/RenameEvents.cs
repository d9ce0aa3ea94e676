using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>A topic gets its <see cref="HiddenTopicName"/>, or returns from it. Its id, partitions and settings stay.</summary>
internal sealed record TopicRenamed(TopicId Id, string Name, TopicHistory History) : MetadataEvent;

public sealed partial record ClusterImage
{
    /// <summary>Gets the topics that are deleted but can return, and those that have returned.</summary>
    internal ImmutableDictionary<TopicId, TopicHistory> Histories { get; init; } = ImmutableDictionary<TopicId, TopicHistory>.Empty;

    /// <summary>Gets the deleted topics that can return, oldest deletion first. <see cref="Topics"/> has them under hidden names.</summary>
    internal IEnumerable<(TopicImage Topic, TopicHistory History)> DeletedTopics =>
        from entry in Histories
        where entry.Value.ExpiresAtMs is not null
        orderby entry.Value.Last.UntilMs, entry.Key.Value
        select (FindTopic(entry.Key)!, entry.Value);

    /// <summary>Gets the topics that exist for clients.</summary>
    internal IEnumerable<TopicImage> VisibleTopics => Topics.Values.Where(static topic => !HiddenTopicName.Matches(topic.Name));

    internal bool IsDeleted(TopicId id) => Histories.GetValueOrDefault(id) is { ExpiresAtMs: not null };

    internal TopicImage? FindVisibleTopic(TopicId id) => FindTopic(id) is { } topic && !HiddenTopicName.Matches(topic.Name) ? topic : null;

    /// <summary>Returns every name under which a node that has missed changes may know a topic, starting with the current one.</summary>
    internal IEnumerable<string> NamesOf(TopicImage topic) => Histories.TryGetValue(topic.Id, out var history)
        ? history.Names.Select(static one => one.Name).Prepend(topic.Name).Append(HiddenTopicName.Of(topic.Id)).Distinct()
        : [topic.Name];

    /// <summary>Returns the name in the keys of a topic's remote objects, which never changes; null for an unknown topic.</summary>
    internal string? RemoteNameOf(TopicId id) =>
        RemoteTopics.GetValueOrDefault(id)?.Name ?? (IsDeleted(id) ? Histories[id].Last.Name : TopicNames.GetValueOrDefault(id));
}

/// <summary>The names of deleted and undeleted topics.</summary>
internal static class RenameEvents
{
    public static MetadataEventKind Kind { get; } = MetadataEventKind.Of<TopicRenamed>(Apply, Difference);

    /// <summary>Frees the names that other topics have in a later image. It precedes the creation of those topics.</summary>
    public static IEnumerable<MetadataEvent> Vacate(ClusterImage before, ClusterImage after) =>
        from entry in after.Histories
        let hidden = HiddenTopicName.Of(entry.Key)
        where before.TopicNames.TryGetValue(entry.Key, out var name) && name != hidden && name != after.TopicNames[entry.Key]
        select new TopicRenamed(entry.Key, hidden, entry.Value);

    private static ClusterImage Apply(ClusterImage image, TopicRenamed change)
    {
        var topic = image.FindTopic(change.Id) ?? throw new ArgumentException($"new name of unknown topic id {change.Id}");
        var (from, to) = (ConfigResource.Topic(topic.Name), ConfigResource.Topic(change.Name));
        return image with
        {
            Topics = image.Topics.Remove(topic.Name).Add(change.Name, topic with { Name = change.Name }),
            TopicNames = image.TopicNames.SetItem(topic.Id, change.Name),
            Configs = image.Configs.TryGetValue(from, out var settings) ? image.Configs.Remove(from).SetItem(to, settings) : image.Configs,
            Histories = image.Histories.SetItem(topic.Id, change.History),
        };
    }

    private static IEnumerable<MetadataEvent> Difference(ClusterImage before, ClusterImage after) =>
        from entry in after.Histories
        let name = after.TopicNames[entry.Key]
        where entry.Value != before.Histories.GetValueOrDefault(entry.Key) || name != before.TopicNames.GetValueOrDefault(entry.Key)
        orderby name
        select new TopicRenamed(entry.Key, name, entry.Value);
}
