using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Tiering.Restoring;

/// <summary>An offset at which a log may have continued without the markers of its earlier transactions.</summary>
/// <param name="SearchFrom">Where the search for those transactions starts.</param>
internal readonly record struct LogSeam(Offset Offset, Offset SearchFrom);

/// <summary>Decides where a tiered log can have lost transaction markers.</summary>
/// <remarks>
/// A segment is uploaded once its transactions have ended, but their markers can be in the next segment. If that one is lost, the log
/// continues in a new segment and a new leader epoch.
/// </remarks>
internal static class MarkerRules
{
    /// <summary>Producers choose the timestamps, so the search covers this much regardless of them.</summary>
    private const long MinSearchBytes = 256 << 20;

    /// <param name="segments">The finished segments, in order.</param>
    /// <param name="localEpoch">The epoch that follows the last segment; unknown if the local log continues from before its end.</param>
    /// <param name="maxTransactionMs">How long a transaction can have been open.</param>
    public static List<LogSeam> FindSeams(IReadOnlyList<RemoteSegment> segments, LeaderEpoch localEpoch, long maxTransactionMs)
    {
        List<LogSeam> seams = [];
        for (var index = 0; index < segments.Count; index++)
        {
            var (segment, next) = (segments[index], index + 1 < segments.Count ? segments[index + 1] : null);
            var following = next is null ? localEpoch : next.BaseOffset < segment.EndOffset ? LeaderEpoch.Unknown : FirstEpochOf(next);
            if (next?.BaseOffset > segment.EndOffset || following > segment.EpochAt(segment.EndOffset - 1))
            {
                seams.Add(new(segment.EndOffset, SearchStart(segments, index, maxTransactionMs)));
            }
        }

        return seams;
    }

    private static LeaderEpoch FirstEpochOf(RemoteSegment segment) => segment.Epochs is [var first, ..] ? first.Epoch : LeaderEpoch.Unknown;

    private static Offset SearchStart(IReadOnlyList<RemoteSegment> segments, int last, long maxTransactionMs)
    {
        // The earlier of two timestamps, so that one record from the future does not shorten the search.
        var oldestMs = Math.Min(segments[last].MaxTimestampMs, segments[Math.Max(0, last - 1)].MaxTimestampMs) - maxTransactionMs;
        var (first, bytes) = (last, segments[last].SizeBytes);
        while (first > 0 && (bytes < MinSearchBytes || segments[first - 1].MaxTimestampMs >= oldestMs))
        {
            bytes += segments[--first].SizeBytes;
        }

        return segments[first].BaseOffset;
    }
}
