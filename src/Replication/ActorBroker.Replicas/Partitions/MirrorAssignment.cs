using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

/// <summary>The mirroring metadata of one partition. It reaches the replica together with the leader epoch.</summary>
/// <param name="Link">The name of the cluster link; null once the partition is writable.</param>
internal sealed record MirrorAssignment(string? Link, MirrorTopic Topic, MirrorPartition Partition)
{
    /// <summary>Gets the offset of the first local record after the last switch. Unknown while the topic is a mirror.</summary>
    public Offset FirstLocalOffset => Topic.State is MirrorState.Stopped or MirrorState.Fenced && Partition.SwitchOffset >= 0
        ? new Offset(Partition.SwitchOffset + Partition.AbortedTransactions)
        : Offset.Unknown;

    /// <summary>Returns null for a topic that has never been a mirror.</summary>
    public static MirrorAssignment? From(ClusterImage image, TopicId topic, int index) => image.FindMirror(topic) is { } mirror
        ? new(
            mirror.IsReadOnly ? image.FindClusterLink(mirror.LinkId)?.Name ?? $"{mirror.LinkId}" : null,
            mirror,
            mirror.PartitionOf(index))
        : null;

    /// <summary>Returns the response to a local write, or null if the partition accepts it.</summary>
    /// <param name="isMarker">Whether the write ends a local transaction.</param>
    public AppendOutcome? Reject(string topic, bool isMarker = false) => Topic.State switch
    {
        MirrorState.Stopped => null,
        MirrorState.Fenced when isMarker => null,
        MirrorState.Fenced => AppendOutcome.Failed(
            ReplicaError.ReadOnlyMirror,
            $"Topic '{topic}' is read-only because cluster link '{Link}' is being reversed. Write to the other cluster."),
        // Retriable, because a producer can learn that the switch is complete before this replica does.
        MirrorState.Sealing => AppendOutcome.Failed(
            ReplicaError.NotLeader, $"Topic '{topic}' becomes writable when the switch of cluster link '{Link}' completes."),
        _ when RestoreLink.Owns(Topic) => AppendOutcome.Failed(
            ReplicaError.ReadOnlyMirror,
            $"Topic '{topic}' is being restored from a backup. Wait for 'actorbroker restore', or run it again if it was interrupted."),
        _ => AppendOutcome.Failed(
            ReplicaError.ReadOnlyMirror,
            $"Topic '{topic}' is a read-only mirror of cluster link '{Link}'. Write to the source cluster, or run "
            + $"'actorbroker links --promote --link {Link}'."),
    };
}
