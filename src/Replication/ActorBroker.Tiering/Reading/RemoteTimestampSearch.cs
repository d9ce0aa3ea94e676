using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Tiering.Reading;

/// <summary>One look-up by time. The catalog selects the segment and its manifest the chunk, so it usually takes two requests.</summary>
internal sealed class RemoteTimestampSearch(SegmentCache cache, RemoteRange range, int maxRecordBytes, CancellationToken cancellation)
{
    private IEnumerable<SegmentRange> Segments => SegmentRange.Split(range, range.Partition.RemoteLog);

    public async Task<TimestampedOffset> FindFirstAsync(long timestampMs)
    {
        foreach (var segment in Segments.Where(segment => segment.MaxTimestampMs >= timestampMs))
        {
            foreach (var chunk in await ChunksAsync(segment).ConfigureAwait(false))
            {
                if (MaxTimestampOf(chunk) >= timestampMs
                    && await SearchAsync(chunk, bytes => FirstIn(bytes, segment, timestampMs)).ConfigureAwait(false)
                        is { IsFound: true } found)
                {
                    return found;
                }
            }
        }

        return TimestampedOffset.None;
    }

    public async Task<TimestampedOffset> FindMaxAsync(long minTimestampMs)
    {
        // The stored maxima are only upper bounds, because they include records outside the range.
        var max = minTimestampMs - 1;
        foreach (var segment in Segments.OrderByDescending(static one => one.MaxTimestampMs).TakeWhile(one => one.MaxTimestampMs > max))
        {
            var chunks = await ChunksAsync(segment).ConfigureAwait(false);
            foreach (var chunk in chunks.OrderByDescending(MaxTimestampOf).TakeWhile(one => MaxTimestampOf(one) > max))
            {
                max = Math.Max(max, await SearchAsync(chunk, bytes => MaxIn(bytes, segment)).ConfigureAwait(false));
            }
        }

        return max < minTimestampMs ? TimestampedOffset.None : await FindFirstAsync(max).ConfigureAwait(false);
    }

    private static long MaxTimestampOf(SegmentPart chunk) => chunk.Manifest!.Chunks[chunk.First].MaxTimestamp;

    private static IEnumerable<(BatchHeader Header, ReadOnlyMemory<byte> Bytes)> BatchesIn(ReadOnlyMemory<byte> bytes, SegmentRange segment)
    {
        for (; BatchHeader.TryRead(bytes.Span, out var header) && header.BaseOffset < segment.End; bytes = bytes[header.Size..])
        {
            if (header.LastOffset >= segment.From)
            {
                yield return (header, bytes[..header.Size]);
            }
        }
    }

    private TimestampedOffset FirstIn(ReadOnlyMemory<byte> bytes, SegmentRange segment, long timestampMs) => BatchesIn(bytes, segment)
        .Where(batch => batch.Header.MaxTimestamp >= timestampMs)
        .Select(batch => FirstInBatch(batch.Bytes.Span, segment, timestampMs))
        .FirstOrDefault(static found => found.IsFound, TimestampedOffset.None);

    /// <summary>Ignores a batch whose newest record is below the log start.</summary>
    private long MaxIn(ReadOnlyMemory<byte> bytes, SegmentRange segment) => BatchesIn(bytes, segment)
        .Where(batch => batch.Header.BaseOffset >= segment.From
            || FirstInBatch(batch.Bytes.Span, segment, batch.Header.MaxTimestamp).IsFound)
        .Aggregate(RecordBatch.NoTimestamp, static (max, batch) => Math.Max(max, batch.Header.MaxTimestamp));

    private TimestampedOffset FirstInBatch(ReadOnlySpan<byte> bytes, SegmentRange segment, long timestampMs)
    {
        const int Limit = TimestampSearch.MaxDecompressedBytes;
        var isBatch = BatchEntry.TryRead(bytes, out var batch, out _);
        if (isBatch && BatchSearch.HasOversizedRecord(batch, maxRecordBytes, Limit))
        {
            throw new InvalidDataException($"A record in {segment.Key.Log} exceeds max.decompressed.message.bytes.");
        }

        return isBatch
            && BatchSearch.FindFirstAtOrAfter(batch, timestampMs, segment.From.Value, Limit, out var found) == RecordsProblem.None
            ? found
            : throw new RemoteReadException($"Failed to decode a batch in {segment.Key.Log}.");
    }

    private async Task<IEnumerable<SegmentPart>> ChunksAsync(SegmentRange segment)
    {
        var entry = await cache.GetAsync(SegmentPart.ManifestOf(segment.Key), range.Partition, cancellation).ConfigureAwait(false);
        var manifest = entry.Manifest!;
        entry.Release();
        var (first, end) = segment.ChunksIn(manifest);
        return Enumerable.Range(first, Math.Max(0, end - first)).Select(index => new SegmentPart(segment.Key, manifest, index, 1));
    }

    private async Task<T> SearchAsync<T>(SegmentPart chunk, Func<ReadOnlyMemory<byte>, T> search)
    {
        var entry = await cache.GetAsync(chunk, range.Partition, cancellation).ConfigureAwait(false);
        try
        {
            return search(entry.Bytes.Slice(entry.Part.PositionOf(chunk.First), chunk.Size));
        }
        finally
        {
            entry.Release();
        }
    }
}
