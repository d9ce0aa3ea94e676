using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

internal sealed record ClusterLinkSet(ClusterLink Link) : MetadataEvent;

internal sealed record ClusterLinkRemoved(Guid Id) : MetadataEvent;

/// <summary>Sets everything of a mirror topic except its partitions.</summary>
internal sealed record MirrorTopicSet(TopicId Id, Guid LinkId, string SourceName, TopicId SourceId, MirrorState State, bool IsFailover)
    : MetadataEvent
{
    public static MirrorTopicSet Of(MirrorTopic topic) =>
        new(topic.Id, topic.LinkId, topic.SourceName, topic.SourceId, topic.State, topic.IsFailover);
}

internal sealed record MirrorPartitionSet(TopicId Topic, int Index, MirrorPartition Partition) : MetadataEvent;

internal sealed record ProducerIdFloorRaised(long Floor) : MetadataEvent;

public sealed partial record ClusterImage
{
    internal ImmutableDictionary<Guid, ClusterLink> ClusterLinks { get; init; } = ImmutableDictionary<Guid, ClusterLink>.Empty;

    /// <summary>Gets the current and former mirrors by local topic id.</summary>
    internal ImmutableDictionary<TopicId, MirrorTopic> Mirrors { get; init; } = ImmutableDictionary<TopicId, MirrorTopic>.Empty;

    /// <summary>Gets the lowest producer id that a broker may assign. Lower ids may belong to a source cluster.</summary>
    internal long ProducerIdFloor { get; init; }

    /// <summary>Gets whether a link was ever deleted. Its records may still be in a node's journal.</summary>
    internal bool HasDeletedLinks { get; init; }

    internal bool HasUsedLinks => HasDeletedLinks || !ClusterLinks.IsEmpty || ProducerIdFloor > 0;

    /// <summary>Gets why the cluster cannot have links yet; null if it can.</summary>
    internal string? MirroringProblem => LevelOf(Feature.MirrorVersion) > 0
        ? null
        : "Cluster links need the feature mirror.version 1. Upgrade all nodes, then run "
            + "'actorbroker features --upgrade --feature mirror.version=1'.";

    internal ClusterLink? FindClusterLink(Guid id) => ClusterLinks.GetValueOrDefault(id) ?? RestoreLink.Find(this, id);

    internal ClusterLink? FindClusterLink(string name) => ClusterLinks.Values.FirstOrDefault(link => link.Name == name);

    internal MirrorTopic? FindMirror(TopicId id) => Mirrors.GetValueOrDefault(id);

    internal MirrorTopic? FindMirror(string name) => !Mirrors.IsEmpty && FindTopic(name) is { } topic ? FindMirror(topic.Id) : null;

    /// <summary>Returns the current and former mirrors of a link, ordered by local name.</summary>
    internal IEnumerable<MirrorTopic> MirrorsOf(Guid linkId) =>
        Mirrors.Values.Where(mirror => mirror.LinkId == linkId && !IsDeleted(mirror.Id))
            .OrderBy(mirror => TopicNames[mirror.Id], StringComparer.Ordinal);
}

/// <summary>Cluster links and their topics.</summary>
internal static class MirrorEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } =
    [
        MetadataEventKind.Of<ClusterLinkRemoved>(
            static (image, change) => image with { ClusterLinks = image.ClusterLinks.Remove(change.Id), HasDeletedLinks = true },
            RemovedLinks),
        MetadataEventKind.Of<ClusterLinkSet>(
            static (image, change) => image with { ClusterLinks = image.ClusterLinks.SetItem(change.Link.Id, change.Link) }, ChangedLinks),
        MetadataEventKind.Of<MirrorTopicSet>(SetTopic, ChangedTopics),
        MetadataEventKind.Of<MirrorPartitionSet>(SetPartition),
        MetadataEventKind.Of<ProducerIdFloorRaised>(
            static (image, change) => image with { ProducerIdFloor = change.Floor },
            static (before, after) =>
                before.ProducerIdFloor == after.ProducerIdFloor ? [] : [new ProducerIdFloorRaised(after.ProducerIdFloor)]),
    ];

    private static ClusterImage SetTopic(ClusterImage image, MirrorTopicSet change)
    {
        if (!image.TopicNames.ContainsKey(change.Id))
        {
            throw new ArgumentException($"mirror state of unknown topic id {change.Id}");
        }

        var mirror = new MirrorTopic(change.Id, change.LinkId, change.SourceName, change.SourceId, change.State)
        {
            IsFailover = change.IsFailover,
            Partitions = image.FindMirror(change.Id)?.Partitions ?? ImmutableSortedDictionary<int, MirrorPartition>.Empty,
        };
        return image with { Mirrors = image.Mirrors.SetItem(change.Id, mirror) };
    }

    private static ClusterImage SetPartition(ClusterImage image, MirrorPartitionSet change)
    {
        var mirror = image.FindMirror(change.Topic) ?? throw new ArgumentException($"topic id {change.Topic} is not a mirror");
        var partitions = change.Partition == MirrorPartition.Initial
            ? mirror.Partitions.Remove(change.Index)
            : mirror.Partitions.SetItem(change.Index, change.Partition);
        return image with { Mirrors = image.Mirrors.SetItem(mirror.Id, mirror with { Partitions = partitions }) };
    }

    /// <summary>The zero id stands for links that neither image has.</summary>
    private static IEnumerable<MetadataEvent> RemovedLinks(ClusterImage before, ClusterImage after)
    {
        var ids = before.ClusterLinks.Keys.Where(id => after.FindClusterLink(id) is null);
        return (after.HasDeletedLinks && !before.HasDeletedLinks ? ids.DefaultIfEmpty() : ids).Select(id => new ClusterLinkRemoved(id));
    }

    private static IEnumerable<MetadataEvent> ChangedLinks(ClusterImage before, ClusterImage after) =>
        after.ClusterLinks.Values.Where(link => link != before.FindClusterLink(link.Id)).Select(link => new ClusterLinkSet(link));

    private static IEnumerable<MetadataEvent> ChangedTopics(ClusterImage before, ClusterImage after)
    {
        foreach (var mirror in after.Mirrors.Values)
        {
            var known = before.FindMirror(mirror.Id);
            if (known is null || MirrorTopicSet.Of(known) != MirrorTopicSet.Of(mirror))
            {
                yield return MirrorTopicSet.Of(mirror);
            }

            foreach (var index in mirror.Partitions.Keys.Union(known?.Partitions.Keys ?? []))
            {
                if (mirror.PartitionOf(index) != known?.PartitionOf(index))
                {
                    yield return new MirrorPartitionSet(mirror.Id, index, mirror.PartitionOf(index));
                }
            }
        }
    }
}
