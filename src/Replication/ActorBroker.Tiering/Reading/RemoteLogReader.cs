using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage.Segments;
using ActorBroker.Tiering.Format;

namespace ActorBroker.Tiering.Reading;

/// <summary>Serves remote records from the cache, and reads ahead of sequential readers.</summary>
internal sealed class RemoteLogReader(TieringContext context, SegmentCache cache) : IRemoteTier
{
    /// <summary>Large enough to amortize a request's cost, and small enough for a scan to have several in flight.</summary>
    private const int MaxRequestBytes = 4 << 20;

    public RemoteRead? Read(RemoteRange range, int maxBytes, bool atLeastOneBatch)
    {
        foreach (var segment in SegmentRange.Split(range, range.Partition.RemoteLog))
        {
            if (!cache.TryGet(SegmentPart.ManifestOf(segment.Key), range.Partition, out var entry, out var pending))
            {
                return new(default, [], pending);
            }

            var manifest = entry.Manifest!;
            entry.Release();
            var (chunk, endChunk) = segment.ChunksIn(manifest);
            if (chunk >= endChunk)
            {
                continue;
            }

            if (!cache.TryGet(new(segment.Key, manifest, chunk, 1), range.Partition, out entry, out pending))
            {
                return new(default, [], pending);
            }

            try
            {
                if (Slice(entry.Bytes.Span, entry.Part.PositionOf(chunk), segment, maxBytes, atLeastOneBatch) is not var (start, end, next))
                {
                    continue;
                }

                entry.IsConsumed |= end == entry.Bytes.Length || next >= segment.End;
                if (next >= manifest.Chunks[chunk].NextOffset)
                {
                    ReadAhead(range with { From = next });
                }

                return start == end ? new(default, []) : Serve(entry, start..end, AbortedIn(manifest, segment.From, next));
            }
            finally
            {
                entry.Release();
            }
        }

        return null;
    }

    public Task<TimestampedOffset> FindFirstAsync(
        RemoteRange range, long timestampMs, int maxRecordBytes, CancellationToken cancellation) =>
        new RemoteTimestampSearch(cache, range, maxRecordBytes, cancellation).FindFirstAsync(timestampMs);

    public Task<TimestampedOffset> FindMaxAsync(
        RemoteRange range, long minTimestampMs, int maxRecordBytes, CancellationToken cancellation) =>
        new RemoteTimestampSearch(cache, range, maxRecordBytes, cancellation).FindMaxAsync(minTimestampMs);

    private static RemoteRead Serve(CacheEntry entry, Range bytes, List<AbortedRange> aborted)
    {
        entry.Retain();
        return new(new FetchedBatches(new CachedBatches(entry.Bytes[bytes], entry)), aborted);
    }

    private static List<AbortedRange> AbortedIn(SegmentManifest manifest, Offset from, Offset end) =>
    [
        .. manifest.Aborted.Where(transaction => transaction.LastOffset >= from && transaction.FirstOffset < end)
            .Select(static transaction => new AbortedRange(transaction.ProducerId, transaction.FirstOffset)),
    ];

    /// <summary>Returns the positions of the batches to serve and the offset after them; null if the range has no batch.</summary>
    private static (int Start, int End, Offset Next)? Slice(
        ReadOnlySpan<byte> bytes, int start, SegmentRange range, int maxBytes, bool atLeastOneBatch)
    {
        var (end, next) = (start, range.From);
        while (BatchHeader.TryRead(bytes[end..], out var batch) && batch.BaseOffset < range.End)
        {
            if (batch.LastOffset < range.From)
            {
                start = end += batch.Size;
            }
            else if (end - start + batch.Size <= maxBytes || (atLeastOneBatch && start == end))
            {
                (end, next) = (end + batch.Size, batch.NextOffset);
            }
            else
            {
                return (start, end, next);
            }
        }

        return start == end ? null : (start, end, next);
    }

    private void ReadAhead(RemoteRange range)
    {
        var catalog = range.Partition.RemoteLog;
        long left = context.Options.ReadAheadBytes;
        var requestBytes = Math.Min(Math.Min(MaxRequestBytes, left), context.Options.CacheBytes / 8);
        foreach (var segment in SegmentRange.Split(range with { End = Offset.Min(range.End, catalog.EndOffset) }, catalog))
        {
            if (left <= 0 || cache.Prefetch(SegmentPart.ManifestOf(segment.Key))?.Manifest is not { } manifest)
            {
                return;
            }

            for (var (chunk, end) = segment.ChunksIn(manifest); chunk < end && left > 0;)
            {
                var (count, bytes) = (1, (long)manifest.Chunks[chunk].Size);
                while (chunk + count < end && (bytes += manifest.Chunks[chunk + count].Size) <= requestBytes)
                {
                    count++;
                }

                if (cache.Prefetch(new(segment.Key, manifest, chunk, count))?.Part is not { } part)
                {
                    return;
                }

                left -= part.Size - part.PositionOf(chunk);
                chunk = part.First + part.Count;
            }
        }
    }
}
