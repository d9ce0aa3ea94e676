using ActorBroker.Model;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Recovery;

/// <summary>Restores damaged base offsets before recovery derives the log's end from them.</summary>
internal static class BaseOffsetRepair
{
    /// <summary>Corrects each batch that overlaps a neighbor and fits exactly between the two. Returns whether there was one.</summary>
    /// <param name="findEnd">Returns the segment's end offset, given its last batch and the offset after the batch before it.</param>
    public static bool Run(Segment segment, long fileLength, Func<BatchHeader, Offset, Offset> findEnd)
    {
        var scanner = new HeaderScanner(segment.Log, 0, fileLength, stackalloc byte[HeaderScanner.WindowSize]);
        var (next, isChanged) = (segment.BaseOffset, false);
        while (scanner.MoveNext())
        {
            var batch = scanner.Header;
            var end = scanner.NextPosition == fileLength ? findEnd(batch, next) : new Offset(long.MaxValue);
            if (batch.BaseOffset != next
                && new BatchPlacement(batch, null, scanner.Peek(), next, end).FindFix(LeaderEpochCache.Empty) is { } fix
                && BatchChecksum.IsValid(segment.Log, scanner.Position, batch.Size))
            {
                fix.Apply(segment.Log, scanner.Position);
                (next, isChanged) = (next + batch.LastOffsetDelta + 1, true);
            }
            else
            {
                next = batch.NextOffset;
            }
        }

        return isChanged;
    }
}
