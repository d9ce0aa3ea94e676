using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage.Reading;

namespace ActorBroker.Tiering.Copying;

/// <summary>Reads the input of <see cref="CopyRules"/> from a replica and the image.</summary>
internal sealed class LeaderLogReader(TieringContext context, TopicIdPartition id, LeaderEpoch epoch)
{
    /// <summary>Gets the replica; null unless it serves as the leader in this epoch.</summary>
    public Partition? Leader =>
        context.Partitions.Find(id) is { } replica && replica.LeaderEpoch == epoch && replica.IsServing
        && context.Cluster.Image.FindTopic(id.TopicId)?.Partitions.ElementAtOrDefault(id.Partition)?.LeaderEpoch == epoch
            ? replica
            : null;

    public RemoteLog Remote => context.Cluster.Image.RemoteLogOf(id);

    /// <summary>Returns null if the replica does not lead.</summary>
    /// <exception cref="IOException">An index cannot be read.</exception>
    public (LeaderLog Log, LogView View)? Read()
    {
        while (Leader is { Log: { } log } replica)
        {
            // Segments leave the disk as they enter the catalog, so a view of another moment could miss one or count it twice.
            var remote = Remote;
            var view = log.View;
            if (ReferenceEquals(remote, Remote) && Leader == replica)
            {
                return (Describe(replica, view, remote), view);
            }
        }

        return null;
    }

    private LeaderLog Describe(Partition replica, LogView view, RemoteLog remote)
    {
        var copied = remote.EndOffset;
        long NewBytes(Offset from, Offset end, long size) =>
            copied <= from || copied < view.LogStartOffset ? size : Math.Clamp(view.BytesBetween(copied, end), 0, size);

        var closed = view.ClosedSegments.ToList();
        return new LeaderLog(id, epoch, replica.Config, remote)
        {
            StartOffset = view.LogStartOffset,
            LastStableOffset = view.LastStableOffset,
            HighWatermark = view.HighWatermark,
            EndOffset = view.LogEndOffset,
            Epochs = view.LeaderEpochs,
            Uncopied = [.. closed
                .Where(segment => segment.Size > 0 && segment.EndOffset > Offset.Max(copied, view.LogStartOffset))
                .Select(segment => new UncopiedSegment(
                    segment.BaseOffset,
                    segment.EndOffset,
                    segment.Size,
                    NewBytes(segment.BaseOffset, segment.EndOffset, segment.Size),
                    segment.RetentionTimestampMs))],
            ActiveBytes = NewBytes(
                view.ActiveSegmentBaseOffset, view.LogEndOffset, view.SizeInBytes - closed.Sum(static segment => (long)segment.Size)),
            HeldFrom = replica.FindHeldOffset(),
            RequiredFrom = replica.RequiredFrom,
            IsMirror = replica.MirrorLink is not null,
        };
    }
}
