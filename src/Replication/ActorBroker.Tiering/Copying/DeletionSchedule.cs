using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Tiering.Copying;

/// <summary>Objects to delete: segments of one partition, or everything of a deleted topic if the partition is null.</summary>
/// <param name="IsFinal">Whether the grace period is over, so that the catalog may forget the objects once they are deleted.</param>
internal sealed record RemoteDeletion(RemoteTopic Topic, int? Partition, ImmutableArray<RemoteSegment> Segments, bool IsFinal)
{
    public ImmutableArray<Guid> Ids => Partition is null ? [Topic.Id.Value] : [.. Segments.Select(static segment => segment.Id)];

    public TieringCommand ToCommand() =>
        Partition is { } index ? new ForgetRemoteSegments(new(Topic.Id, index), Ids) : new ForgetRemoteTopic(Topic.Id);
}

/// <summary>
/// Decides which objects a node deletes. Each is deleted immediately and again after a grace period, because a write that timed out
/// or came from a replaced leader can reach the store after the first deletion.
/// </summary>
/// <param name="intervalMs">The time between two checks. A shorter turn could fall between them every time.</param>
internal sealed class DeletionSchedule(NodeId self, long graceMs, long intervalMs = 0)
{
    /// <summary>The most segments whose progress is lost when a deletion fails.</summary>
    private const int BatchSize = 100;

    /// <summary>Brokers take turns with objects that have no leader, in case one of them cannot reach the store.</summary>
    private readonly long turnMs = Math.Max(60_000, 2 * intervalMs);

    private Dictionary<Guid, MonotonicTime> firstDeletions = [];

    /// <summary>Returns whether the uploader of a segment has to delete what it wrote. The image must include the upload's start.</summary>
    public static bool IsAbandoned(ClusterImage image, TopicIdPartition partition, Guid id) =>
        image.RemoteLogOf(partition).Segments.GetValueOrDefault(id) is null or { State: RemoteSegmentState.Deleting };

    public List<RemoteDeletion> FindDue(ClusterImage image, MonotonicTime now, long wallClockMs)
    {
        var known = firstDeletions;
        firstDeletions = [];
        var brokers = image.Brokers.Keys.Where(id => image.Brokers[id].IsActive).Order().ToList();
        var isOwnTurn = brokers.Count > 0 && brokers[(int)(wallClockMs / turnMs % brokers.Count)] == self;
        var due = new List<RemoteDeletion>();
        foreach (var topic in image.RemoteTopics.Values)
        {
            if (image.FindTopic(topic.Id) is not { } live)
            {
                if (IsDue(topic.Id.Value, isOwnTurn))
                {
                    due.Add(new(topic, null, [], known.ContainsKey(topic.Id.Value)));
                }

                continue;
            }

            foreach (var (index, log) in topic.Partitions.Where(static entry => !entry.Value.Deleting.IsEmpty))
            {
                var leader = live.Partitions[index].Leader;
                due.AddRange(log.Deleting.Where(segment => IsDue(segment.Id, leader == self || (leader == NodeId.None && isOwnTurn)))
                    .GroupBy(segment => known.ContainsKey(segment.Id))
                    .SelectMany(pass => pass.Chunk(BatchSize).Select(batch => new RemoteDeletion(topic, index, [.. batch], pass.Key))));
            }
        }

        return due;

        // Carries over only what the catalog still lists. A node completes what it started, so leader changes do not delay it.
        bool IsDue(Guid id, bool isResponsible)
        {
            if (!known.TryGetValue(id, out var first))
            {
                return isResponsible;
            }

            firstDeletions[id] = first;
            return now - first >= graceMs;
        }
    }

    public void OnDeleted(RemoteDeletion deletion, MonotonicTime now)
    {
        foreach (var id in deletion.Ids)
        {
            firstDeletions.TryAdd(id, now);
        }
    }
}
