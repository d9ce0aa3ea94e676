using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Tiering.Restoring;

/// <summary>Rebuilds a partition's catalog from the complete copies in the store, which can include abandoned ones.</summary>
internal static class RestoreRules
{
    /// <summary>
    /// Replays the uploads in their original order. A later upload supersedes conflicting records from its base offset on.
    /// </summary>
    public static RestoredRemoteLog Rebuild(int partition, Offset logStart, IEnumerable<RemoteSegment> copies)
    {
        List<RemoteSegment> chain = [];
        foreach (var next in copies.OrderBy(static copy => (copy.LeaderEpoch, copy.EndOffset, copy.Id)))
        {
            while (chain is [.., var last] && last.EndOffset > next.BaseOffset && !Continues(last, next))
            {
                chain.RemoveAt(chain.Count - 1);
                if (last.BaseOffset < next.BaseOffset && (chain.Count == 0 || chain[^1].EndOffset < next.BaseOffset))
                {
                    chain.Add(last with
                    {
                        EndOffset = next.BaseOffset,
                        Epochs = last.Epochs.RemoveAll(epoch => epoch.StartOffset >= next.BaseOffset),
                        IsTruncated = true,
                    });
                }
            }

            chain.Add(next);
        }

        chain.RemoveAll(segment => segment.EndOffset <= logStart);
        return new(partition, chain.Count == 0 ? logStart : Offset.Max(logStart, chain[0].BaseOffset), [.. chain]);
    }

    /// <summary>Returns the offset of the first record that is produced after the restore.</summary>
    public static Offset EndOf(RestoredRemoteLog log) => log.Segments.LastOrDefault()?.EndOffset ?? log.StartOffset;

    /// <summary>Returns the offset ranges between segments that no copy holds.</summary>
    public static IEnumerable<(Offset First, Offset Last)> GapsOf(RestoredRemoteLog log) => log.Segments
        .Zip(log.Segments.Skip(1), static (before, after) => (First: before.EndOffset, Last: after.BaseOffset - 1))
        .Where(static gap => gap.First <= gap.Last);

    private static bool Continues(RemoteSegment last, RemoteSegment next) =>
        last.BaseOffset < next.BaseOffset && last.EndOffset < next.EndOffset
        && last.EpochAt(last.EndOffset - 1) == next.EpochAt(last.EndOffset - 1);
}
