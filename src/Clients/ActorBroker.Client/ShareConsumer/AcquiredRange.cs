using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Tells which of the fetched records the member has: batches come whole.</summary>
internal static class AcquiredRange
{
    /// <summary>The member's records, each with the number of its delivery, and the offsets that have none: those of markers, or what compaction took away.</summary>
    /// <param name="fetched">All that came of the partition.</param>
    /// <param name="ranges">What the member has of it, in the order of offsets.</param>
    /// <param name="lockedUntil">Until when the member has them.</param>
    /// <exception cref="KafkaException">The bytes are corrupt: <see cref="ErrorCode.CorruptMessage"/>.</exception>
    public static (List<ConsumeResult> Records, List<long> Gaps) Select(FetchedRecords fetched, IReadOnlyList<ShareFetchResponse.AcquiredRecords> ranges, long lockedUntil)
    {
        List<ConsumeResult> records = [];
        List<long> gaps = [];
        var hasNext = fetched.TryNext(out var next);
        foreach (var range in ranges)
        {
            for (var offset = range.FirstOffset; offset <= range.LastOffset; offset++)
            {
                while (hasNext && next.Offset < offset)
                {
                    hasNext = fetched.TryNext(out next);
                }

                if (hasNext && next.Offset == offset)
                {
                    records.Add(next with { DeliveryCount = range.DeliveryCount, LockedUntil = lockedUntil });
                }
                else
                {
                    gaps.Add(offset);
                }
            }
        }

        return (records, gaps);
    }
}
