using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage.Reading;

namespace ActorBroker.Tiering.Copying;

/// <summary>Reads the input of <see cref="CopyRules"/> from a replica and the image.</summary>
internal sealed class LeaderLogReader(TieringContext context, TopicIdPartition id, LeaderEpoch epoch)
{
    private volatile Backlog? backlog;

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

        var from = Offset.Max(copied, view.LogStartOffset);
        var uncopied = backlog?.TryAdvance(view, from) ?? new(view.Content.Segments, from, view.ClosedSegments
            .Where(segment => segment.Size > 0 && segment.EndOffset > from)
            .Select(segment => new UncopiedSegment(
                segment.BaseOffset,
                segment.EndOffset,
                segment.Size,
                NewBytes(segment.BaseOffset, segment.EndOffset, segment.Size),
                segment.RetentionTimestampMs))
            .ToArray());
        backlog = uncopied.Segments.Count > 0 ? uncopied : null;
        return new LeaderLog(id, epoch, replica.Config, remote)
        {
            StartOffset = view.LogStartOffset,
            LastStableOffset = view.LastStableOffset,
            HighWatermark = view.HighWatermark,
            EndOffset = view.LogEndOffset,
            Epochs = view.LeaderEpochs,
            Uncopied = uncopied.Segments,
            ActiveBytes = NewBytes(view.ActiveSegmentBaseOffset, view.LogEndOffset, view.Content.ActiveSize),
            HeldFrom = replica.FindHeldOffset(),
            RequiredFrom = replica.RequiredFrom,
            IsMirror = replica.MirrorLink is not null,
        };
    }

    /// <summary>The last list of uncopied segments. An upload only shortens it, so a long backlog is not listed again for each.</summary>
    /// <param name="Source">The log's segments, which it replaces whenever one is added or removed.</param>
    private sealed record Backlog(object Source, Offset From, ArraySegment<UncopiedSegment> Segments)
    {
        /// <summary>Returns the list from a later segment's start; null if it has to be read again.</summary>
        public Backlog? TryAdvance(LogView view, Offset from)
        {
            if (!ReferenceEquals(Source, view.Content.Segments) || from < From)
            {
                return null;
            }

            var rest = Segments[Segments.TakeWhile(segment => segment.EndOffset <= from).Count()..];
            return rest is [var first, ..] && first.BaseOffset >= from && first.NewBytes == first.SizeBytes
                ? new(Source, from, rest)
                : null;
        }
    }
}
