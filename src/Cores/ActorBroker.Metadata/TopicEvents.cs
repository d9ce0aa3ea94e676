using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

public sealed record TopicCreated(TopicId Id, string Name) : MetadataEvent;

/// <summary>A topic is gone, and with it its partitions and settings.</summary>
public sealed record TopicDeleted(TopicId Id) : MetadataEvent;

public sealed record PartitionCreated(TopicId Topic, PartitionImage Partition) : MetadataEvent;

/// <summary>A change to a partition; what is null stays as it was. Every change counts the partition epoch up.</summary>
/// <param name="Leader">A leader given, even the one that leads already, begins the next leader epoch.</param>
public sealed record PartitionChanged(
    TopicId Topic,
    int Index,
    ImmutableArray<NodeId>? Isr = null,
    NodeId? Leader = null,
    LeaderRecoveryState? LeaderRecoveryState = null,
    ImmutableArray<NodeId>? Replicas = null,
    ImmutableArray<NodeId>? Removing = null,
    ImmutableArray<NodeId>? Adding = null,
    ImmutableArray<NodeId>? Elr = null,
    ImmutableArray<NodeId>? LastKnownElr = null) : MetadataEvent
{
    /// <summary>The partition after this change.</summary>
    public PartitionImage ApplyTo(PartitionImage before) => before with
    {
        Isr = Isr ?? before.Isr,
        Leader = Leader ?? before.Leader,
        LeaderEpoch = Leader is null ? before.LeaderEpoch : new LeaderEpoch(before.LeaderEpoch.Value + 1),
        LeaderRecoveryState = LeaderRecoveryState ?? before.LeaderRecoveryState,
        Replicas = Replicas ?? before.Replicas,
        Removing = Removing ?? before.Removing,
        Adding = Adding ?? before.Adding,
        Elr = Elr ?? before.Elr,
        LastKnownElr = LastKnownElr ?? before.LastKnownElr,
        Epoch = new PartitionEpoch(before.Epoch.Value + 1),
    };

    /// <summary>All of a partition but its epochs, as one change.</summary>
    internal static PartitionChanged To(TopicId topic, PartitionImage partition) => new(
        topic,
        partition.Index,
        partition.Isr,
        partition.Leader,
        partition.LeaderRecoveryState,
        partition.Replicas,
        partition.Removing,
        partition.Adding,
        partition.Elr,
        partition.LastKnownElr);
}

public sealed partial record ClusterImage
{
    public ImmutableDictionary<string, TopicImage> Topics { get; init; } =
        ImmutableDictionary.Create<string, TopicImage>(StringComparer.Ordinal);

    public ImmutableDictionary<TopicId, string> TopicNames { get; init; } = ImmutableDictionary<TopicId, string>.Empty;

    /// <summary>Partitions of all topics.</summary>
    public int PartitionCount { get; init; }

    public TopicImage? FindTopic(string name) => Topics.GetValueOrDefault(name);

    public TopicImage? FindTopic(TopicId id) => TopicNames.TryGetValue(id, out var name) ? Topics[name] : null;
}

/// <summary>Topics and their partitions.</summary>
internal static class TopicEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } =
    [
        MetadataEventKind.Of<TopicDeleted>(Remove, Gone),
        MetadataEventKind.Of<TopicCreated>(
            Add, static (before, after) => RenameEvents.Vacate(before, after).Concat(Changed(before, after))),
        MetadataEventKind.Of<PartitionCreated>(AddPartition),
        MetadataEventKind.Of<PartitionChanged>(ChangePartition),
    ];

    private static ClusterImage Add(ClusterImage image, TopicCreated created) => image with
    {
        Topics = image.Topics.Add(created.Name, new TopicImage(created.Id, created.Name, [])),
        TopicNames = image.TopicNames.Add(created.Id, created.Name),
    };

    private static ClusterImage Remove(ClusterImage image, TopicDeleted deleted)
    {
        var topic = image.FindTopic(deleted.Id) ?? throw new ArgumentException($"deletion of unknown topic id {deleted.Id}");
        return image with
        {
            Topics = image.Topics.Remove(topic.Name),
            TopicNames = image.TopicNames.Remove(topic.Id),
            Configs = image.Configs.Remove(ConfigResource.Topic(topic.Name)),
            Mirrors = image.Mirrors.Remove(topic.Id),
            Histories = image.Histories.Remove(topic.Id),
            PartitionCount = image.PartitionCount - topic.Partitions.Count,
        };
    }

    private static ClusterImage AddPartition(ClusterImage image, PartitionCreated created)
    {
        var topic = image.FindTopic(created.Topic) ?? throw new ArgumentException($"partition of unknown topic id {created.Topic}");
        if (created.Partition.Index != topic.Partitions.Count)
        {
            throw new ArgumentException($"partition {created.Partition.Index} of '{topic.Name}' after {topic.Partitions.Count}");
        }

        var grown = topic with { Partitions = topic.Partitions.Add(created.Partition) };
        return image with { Topics = image.Topics.SetItem(topic.Name, grown), PartitionCount = image.PartitionCount + 1 };
    }

    private static ClusterImage ChangePartition(ClusterImage image, PartitionChanged change)
    {
        var topic = image.FindTopic(change.Topic) ?? throw new ArgumentException($"change of a partition of unknown topic id {change.Topic}");
        if (change.Index < 0 || change.Index >= topic.Partitions.Count)
        {
            throw new ArgumentException($"change of partition {change.Index} of '{topic.Name}', which has {topic.Partitions.Count}");
        }

        var changed = topic with { Partitions = topic.Partitions.SetItem(change.Index, change.ApplyTo(topic.Partitions[change.Index])) };
        return image with { Topics = image.Topics.SetItem(topic.Name, changed) };
    }

    private static IEnumerable<MetadataEvent> Gone(ClusterImage before, ClusterImage after) =>
        before.Topics.Values.Where(topic => !after.TopicNames.ContainsKey(topic.Id)).Select(topic => new TopicDeleted(topic.Id));

    /// <summary>Each new topic followed by its partitions, as Kafka's snapshots have them, and the changes of those that were there.</summary>
    private static IEnumerable<MetadataEvent> Changed(ClusterImage before, ClusterImage after)
    {
        foreach (var topic in after.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal))
        {
            var known = before.FindTopic(topic.Id);
            if (known is null)
            {
                yield return new TopicCreated(topic.Id, topic.Name);
            }

            foreach (var partition in topic.Partitions)
            {
                if (known is null || partition.Index >= known.Partitions.Count)
                {
                    yield return new PartitionCreated(topic.Id, partition);
                }
                else if (known.Partitions[partition.Index].Epoch != partition.Epoch)
                {
                    yield return PartitionChanged.To(topic.Id, partition);
                }
            }
        }
    }
}
