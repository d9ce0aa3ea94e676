using ActorBroker.Coordination.Groups;
using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Coordinators;

/// <summary>Finds deleted and undeleted topics by their earlier names, in the latest cluster image. It is thread-safe.</summary>
internal sealed class TopicRenames(ClusterState cluster) : ITopicRenames
{
    /// <summary>By so much, the clock of a transaction's coordinator may be ahead of the broker that deleted a topic.</summary>
    private const long MaxClockSkewMs = 5 * 60 * 1000;

    private volatile Index? index;

    public object? Version => cluster.Image.Histories is { IsEmpty: false } histories ? histories : null;

    public bool Exists(string name) => cluster.Image.FindTopic(name) is not null;

    public bool HasHistory(TopicId id) => cluster.Image.Histories.ContainsKey(id);

    public (string Name, TopicId Id)? FindMoved(string name, CommittedOffset offset)
    {
        var image = cluster.Image;
        if (image.Histories.IsEmpty)
        {
            return null;
        }

        // Old clients and old releases store no id. Such an offset belongs to the topic that had the name at the commit.
        var id = offset.TopicId != TopicId.Zero ? offset.TopicId
            : HiddenTopicName.Parse(name) ?? HoldersOf(image, name).FirstOrDefault(one => offset.CommitTimestampMs <= one.UntilMs).Id;
        return image.Histories.ContainsKey(id) && image.TopicNames[id] is var current && current != name ? (current, id) : null;
    }

    /// <summary>Returns the partitions of deleted or undeleted topics that a transaction may have written to under a name.</summary>
    /// <param name="startMs">When the transaction started, in milliseconds since 1970.</param>
    public IEnumerable<TopicPartition> FindEarlier(TopicPartition partition, long startMs)
    {
        var image = cluster.Image;
        return image.Histories.IsEmpty ? [] :
            from holder in HoldersOf(image, partition.Topic)
            let topic = image.FindTopic(holder.Id)!
            where startMs <= holder.UntilMs + MaxClockSkewMs && partition.Partition < topic.Partitions.Count
            select new TopicPartition(topic.Name, partition.Partition);
    }

    /// <summary>Returns the topics that were deleted with a name, oldest deletion first.</summary>
    private IEnumerable<(TopicId Id, long UntilMs)> HoldersOf(ClusterImage image, string name)
    {
        var known = index;
        if (known is null || !ReferenceEquals(known.Histories, image.Histories))
        {
            var names = image.Histories.SelectMany(static entry => entry.Value.Names, static (entry, former) => (Id: entry.Key, former));
            index = known = new(image.Histories, names.OrderBy(static one => one.former.UntilMs)
                .ToLookup(static one => one.former.Name, static one => (one.Id, one.former.UntilMs)));
        }

        return known.Holders[name];
    }

    private sealed record Index(object Histories, ILookup<string, (TopicId Id, long UntilMs)> Holders);
}
