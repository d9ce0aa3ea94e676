using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

internal sealed record RemoteTopicAdded(TopicId Id, string Name) : MetadataEvent;

internal sealed record RemoteTopicRemoved(TopicId Id) : MetadataEvent;

/// <summary>Marks all segments of a topic as deleting, in one record however many there are.</summary>
internal sealed record RemoteTopicDiscarded(TopicId Id) : MetadataEvent;

/// <summary>A change to one partition's catalog.</summary>
internal interface IRemoteLogEvent
{
    TopicIdPartition Partition { get; }
}

internal sealed record RemoteLogSet(TopicIdPartition Partition, long Revision, Offset StartOffset) : MetadataEvent, IRemoteLogEvent;

internal sealed record RemoteSegmentSet(TopicIdPartition Partition, RemoteSegment Segment) : MetadataEvent, IRemoteLogEvent;

internal sealed record RemoteSegmentRemoved(TopicIdPartition Partition, Guid SegmentId) : MetadataEvent, IRemoteLogEvent;

public sealed partial record ClusterImage
{
    /// <summary>Gets the catalog of tiered storage, including deleted topics that still have objects.</summary>
    internal ImmutableDictionary<TopicId, RemoteTopic> RemoteTopics { get; init; } = ImmutableDictionary<TopicId, RemoteTopic>.Empty;

    internal int RemoteSegmentCount { get; init; }

    /// <summary>Gets whether a topic was ever removed from the catalog. Its records may still be in a node's journal.</summary>
    internal bool HasRemovedRemoteTopics { get; init; }

    internal bool HasUsedTiering => HasRemovedRemoteTopics || !RemoteTopics.IsEmpty;

    /// <summary>Gets why the cluster cannot use tiered storage yet; null if it can.</summary>
    internal string? TieringProblem => LevelOf(Feature.TieringVersion) > 0
        ? null
        : "Tiered storage needs the feature tiering.version 1. Upgrade all nodes, then run "
            + "'actorbroker features --upgrade --feature tiering.version=1'.";

    internal RemoteLog RemoteLogOf(TopicIdPartition partition) =>
        RemoteTopics.TryGetValue(partition.TopicId, out var topic) ? topic.LogOf(partition.Partition) : RemoteLog.Empty;
}

/// <summary>The catalog of remote segments.</summary>
internal static class TieringEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } =
    [
        MetadataEventKind.Of<RemoteTopicRemoved>(Remove, RemovedTopics),
        MetadataEventKind.Of<RemoteTopicAdded>(Add, ChangedTopics),
        MetadataEventKind.Of<RemoteTopicDiscarded>(Discard),
        MetadataEventKind.Of<RemoteLogSet>(static (image, change) =>
            Change(image, change, log => log with { Revision = change.Revision, StartOffset = change.StartOffset })),
        MetadataEventKind.Of<RemoteSegmentSet>(static (image, change) => Change(image, change, log => log.With(change.Segment))),
        MetadataEventKind.Of<RemoteSegmentRemoved>(static (image, change) => Change(image, change, log => log.Without(change.SegmentId))),
    ];

    private static ClusterImage Add(ClusterImage image, RemoteTopicAdded change) => image with
    {
        RemoteTopics = image.RemoteTopics.Add(change.Id, new(change.Id, change.Name, ImmutableSortedDictionary<int, RemoteLog>.Empty)),
    };

    private static ClusterImage Remove(ClusterImage image, RemoteTopicRemoved change) => image with
    {
        RemoteTopics = image.RemoteTopics.Remove(change.Id),
        RemoteSegmentCount = image.RemoteSegmentCount - (image.RemoteTopics.GetValueOrDefault(change.Id)?.SegmentCount ?? 0),
        HasRemovedRemoteTopics = true,
    };

    private static ClusterImage Discard(ClusterImage image, RemoteTopicDiscarded change)
    {
        var topic = TopicOf(image, change.Id);
        var partitions = topic.Partitions.ToImmutableSortedDictionary(static entry => entry.Key, static entry =>
            entry.Value.Segments.Values.Aggregate(
                entry.Value with { Revision = entry.Value.Revision + 1 },
                static (log, segment) => log.With(segment with { State = RemoteSegmentState.Deleting })));
        return image with { RemoteTopics = image.RemoteTopics.SetItem(topic.Id, topic with { Partitions = partitions }) };
    }

    private static ClusterImage Change(ClusterImage image, IRemoteLogEvent change, Func<RemoteLog, RemoteLog> apply)
    {
        var (topic, index) = (TopicOf(image, change.Partition.TopicId), change.Partition.Partition);
        var before = topic.LogOf(index);
        var after = apply(before);
        return image with
        {
            RemoteTopics = image.RemoteTopics.SetItem(topic.Id, topic with { Partitions = topic.Partitions.SetItem(index, after) }),
            RemoteSegmentCount = image.RemoteSegmentCount + after.Segments.Count - before.Segments.Count,
        };
    }

    private static RemoteTopic TopicOf(ClusterImage image, TopicId id) =>
        image.RemoteTopics.GetValueOrDefault(id) ?? throw new ArgumentException($"topic id {id} is not in the catalog of remote segments");

    /// <summary>The zero id stands for topics that neither image has.</summary>
    private static IEnumerable<MetadataEvent> RemovedTopics(ClusterImage before, ClusterImage after)
    {
        var ids = before.RemoteTopics.Keys.Where(id => !after.RemoteTopics.ContainsKey(id));
        return (after.HasRemovedRemoteTopics && !before.HasRemovedRemoteTopics ? ids.DefaultIfEmpty() : ids)
            .Select(static id => new RemoteTopicRemoved(id));
    }

    private static IEnumerable<MetadataEvent> ChangedTopics(ClusterImage before, ClusterImage after) =>
        after.RemoteTopics.Values.SelectMany(topic =>
        {
            var known = before.RemoteTopics.GetValueOrDefault(topic.Id);
            var changes = topic.Partitions.Keys.Union(known?.Partitions.Keys ?? [])
                .SelectMany(index => ChangedLog(new(topic.Id, index), known?.LogOf(index) ?? RemoteLog.Empty, topic.LogOf(index)));
            return known is null ? changes.Prepend(new RemoteTopicAdded(topic.Id, topic.Name)) : changes;
        });

    private static IEnumerable<MetadataEvent> ChangedLog(TopicIdPartition partition, RemoteLog before, RemoteLog after)
    {
        if (before == after)
        {
            yield break;
        }

        yield return new RemoteLogSet(partition, after.Revision, after.StartOffset);
        foreach (var id in before.Segments.Keys.Where(id => !after.Segments.ContainsKey(id)))
        {
            yield return new RemoteSegmentRemoved(partition, id);
        }

        foreach (var segment in after.Segments.Values)
        {
            // Nothing else of a segment changes.
            if (!before.Segments.TryGetValue(segment.Id, out var known)
                || (known.State, known.EndOffset) != (segment.State, segment.EndOffset))
            {
                yield return new RemoteSegmentSet(partition, segment);
            }
        }
    }
}
