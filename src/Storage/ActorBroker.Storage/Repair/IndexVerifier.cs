using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Repair;

/// <summary>Compares a segment's offset and time indexes with its batches, which must be intact.</summary>
internal static class IndexVerifier
{
    public static bool IsIntact(LogContent content, int index, int indexIntervalBytes)
    {
        var segment = content.Segments[index];
        var (offsets, times) = (content.OffsetIndexOf(index), content.TimeIndexOf(index));
        var scanner = new HeaderScanner(segment.Log, 0, content.SizeOf(index), stackalloc byte[HeaderScanner.WindowSize]);
        var (offsetEntry, timeEntry) = (0, 0);
        var (maxTimestamp, indexedTimestamp, indexedOffset) = (RecordBatch.NoTimestamp, RecordBatch.NoTimestamp, Offset.Unknown);
        var hasOffset = offsets.TryGetOffsetEntry(0, out var relativeOffset, out var position);
        var hasTime = times.TryGetTimeEntry(0, out var timestamp, out var timeOffset);
        while (scanner.MoveNext())
        {
            var batch = scanner.Header;
            maxTimestamp = Math.Max(maxTimestamp, batch.MaxTimestamp);

            // Kafka's entry has the last offset of a whole append, which may have several batches.
            if (hasOffset && position == scanner.Position && segment.BaseOffset + relativeOffset is var offset
                && offset >= batch.LastOffset && offset > indexedOffset && offset < content.EndOf(index))
            {
                indexedOffset = offset;
                hasOffset = offsets.TryGetOffsetEntry(++offsetEntry, out relativeOffset, out position);
            }

            if (hasTime && segment.BaseOffset + timeOffset <= batch.LastOffset)
            {
                if (timestamp != maxTimestamp || segment.BaseOffset + timeOffset < batch.BaseOffset)
                {
                    return false;
                }

                indexedTimestamp = timestamp;
                hasTime = times.TryGetTimeEntry(++timeEntry, out timestamp, out timeOffset);
            }
        }

        var isActive = index == content.Segments.Length - 1;
        return offsetEntry == offsets.Count && timeEntry == times.Count
            && (offsets.Count > 0 || scanner.Position <= indexIntervalBytes)
            && (isActive || indexedTimestamp == maxTimestamp);
    }
}
