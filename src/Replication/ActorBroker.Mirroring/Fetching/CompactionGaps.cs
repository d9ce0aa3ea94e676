using ActorBroker.Records;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>Finds the offsets that the source's cleaner has removed from fetched batches.</summary>
internal static class CompactionGaps
{
    /// <summary>Returns a lower bound of the first removed offset; null if the batches have a record at every offset.</summary>
    /// <param name="from">The log end offset that the batches follow.</param>
    public static long? FindFirst(ReadOnlySpan<byte> batches, long from)
    {
        foreach (var entry in new BatchEntries(batches))
        {
            var count = entry.TryGetBatch(out var batch, out _) ? batch.RecordCount : CountMessages(entry);
            var first = entry.Magic == RecordBatch.CurrentMagic ? Math.Min(from, entry.OffsetField) : from;
            if (entry.LastOffset - first >= count)
            {
                return from;
            }

            from = entry.LastOffset + 1;
        }

        return null;
    }

    /// <summary>Returns the first offset at which the marker of an open transaction can have been removed; null if there is none.</summary>
    /// <param name="producers">The ids of the producers with an open transaction. The method removes those whose markers it finds.</param>
    public static long? FindMissingMarker(ReadOnlySpan<byte> batches, long from, HashSet<long> producers)
    {
        foreach (var entry in new BatchEntries(batches))
        {
            if (producers.Count > 0 && entry.TryGetBatch(out var batch, out _))
            {
                // The cleaner may keep the batch of a marker without its record.
                if (batch.BaseOffset > from || (batch.IsControl && batch.RecordCount == 0 && producers.Contains(batch.ProducerId)))
                {
                    return from;
                }

                if (batch.IsControl)
                {
                    producers.Remove(batch.ProducerId);
                }
            }

            from = entry.LastOffset + 1;
        }

        return null;
    }

    /// <summary>A message set from before Kafka 0.11 does not state how many messages it has.</summary>
    private static int CountMessages(BatchEntry entry)
    {
        var problem = BatchRecords.TryOpen(entry, ValidationOptions.DefaultMaxDecompressedBytes, out var messages);
        try
        {
            var count = 0;
            while (problem == RecordsProblem.None && messages.MoveNext())
            {
                count++;
            }

            return count;
        }
        finally
        {
            messages.Dispose();
        }
    }
}
