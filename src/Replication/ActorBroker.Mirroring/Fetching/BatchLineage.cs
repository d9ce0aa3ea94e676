using ActorBroker.Records;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>Decides whether two batches are copies of the same append, although either may have been compacted.</summary>
internal static class BatchLineage
{
    private const int MaxDecompressedBytes = 128 << 20;

    /// <returns>Null if compaction left nothing to compare.</returns>
    public static bool? IsSame(BatchEntry sourceEntry, BatchEntry localEntry)
    {
        if (!sourceEntry.TryGetBatch(out var source, out _) || !localEntry.TryGetBatch(out var local, out _))
        {
            // A message set from before Kafka 0.11 has no header that survives compaction.
            return HaveSameRecords(sourceEntry, localEntry);
        }

        if (local.BaseOffset > source.LastOffset)
        {
            return null;
        }

        // Compaction preserves these fields.
        if ((source.BaseOffset, source.LastOffset, source.ProducerId, source.ProducerEpoch, source.BaseSequence, source.IsControl)
            != (local.BaseOffset, local.LastOffset, local.ProducerId, local.ProducerEpoch, local.BaseSequence, local.IsControl))
        {
            return false;
        }

        return source.RecordCount == 0 || local.RecordCount == 0 ? null
            : source.Crc == local.Crc ? true
            : HaveSameRecords(sourceEntry, localEntry);
    }

    private static bool? HaveSameRecords(BatchEntry source, BatchEntry local)
    {
        var sourceProblem = BatchRecords.TryOpen(source, MaxDecompressedBytes, out var theirs);
        var localProblem = BatchRecords.TryOpen(local, MaxDecompressedBytes, out var ours);
        try
        {
            if (sourceProblem != RecordsProblem.None || localProblem != RecordsProblem.None)
            {
                return false;
            }

            bool? isSame = null;
            var hasMore = theirs.MoveNext() && ours.MoveNext();
            while (hasMore && isSame != false)
            {
                if (theirs.Current.Offset == ours.Current.Offset)
                {
                    isSame = theirs.Current.Timestamp == ours.Current.Timestamp
                        && AreEqual(theirs.Current.Key, ours.Current.Key) && AreEqual(theirs.Current.Value, ours.Current.Value);
                }

                hasMore = theirs.Current.Offset <= ours.Current.Offset ? theirs.MoveNext() : ours.MoveNext();
            }

            return isSame;
        }
        finally
        {
            theirs.Dispose();
            ours.Dispose();
        }
    }

    private static bool AreEqual(OptionalBytes one, OptionalBytes other) =>
        one.HasValue == other.HasValue && one.Bytes.SequenceEqual(other.Bytes);
}
