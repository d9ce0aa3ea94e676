using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.Mirroring.Verifying;

/// <summary>The result of reading a log at an offset.</summary>
/// <param name="Batches">Empty if the offset is below the log start, or if no batch follows it. The last batch may be incomplete.</param>
internal readonly record struct VerifiedChunk(long LogStartOffset, ReadOnlyMemory<byte> Batches);

/// <summary>Walks a source partition and its mirror side by side, holding one chunk of each.</summary>
internal sealed class LogComparison(Func<long, Task<VerifiedChunk>> readSource, Func<long, Task<VerifiedChunk>> readMirror, bool compacts)
{
    private readonly Cursor source = new(readSource);
    private readonly Cursor mirror = new(readMirror);

    /// <summary>Compares the offsets in a range that both logs still retain, up to the first difference.</summary>
    /// <param name="isTimeUp">Checked before each further read from the source. A call always makes progress.</param>
    public async Task<MirrorVerification> RunAsync(long from, long end, long sourceEnd, Func<bool> isTimeUp)
    {
        var (start, offset, limit) = (Math.Min(from, end), Math.Min(from, end), Math.Min(end, sourceEnd));
        var (batches, bytes, compacted) = (0L, 0L, 0L);
        while (offset < limit && (offset == from || source.TrySeek(offset) || !isTimeUp()))
        {
            await source.SeekAsync(offset).ConfigureAwait(false);
            await mirror.SeekAsync(offset).ConfigureAwait(false);
            if (Math.Max(source.LogStartOffset, mirror.LogStartOffset) is var retained && retained > offset)
            {
                offset = Math.Min(retained, end);
                start = batches == 0 ? offset : start;
                continue;
            }

            if (source.IsDamaged || mirror.IsDamaged)
            {
                return Result($"the {(source.IsDamaged ? "source" : "mirror")}'s batch is malformed");
            }

            var original = source.BatchIn(offset, limit);
            var copy = mirror.BatchIn(offset, limit);
            if (original.Bytes.IsEmpty && copy.Bytes.IsEmpty)
            {
                offset = limit;
                break;
            }

            var step = BatchComparison.Of(original, copy, offset, compacts);
            offset = Math.Min(step.Offset, limit);
            if (step.Difference is not null)
            {
                return Result(step.Difference);
            }

            batches++;
            compacted += step.IsCompacted ? 1 : 0;
            bytes += step.IsCompacted ? 0 : copy.SizeInBytes;
        }

        return Result(offset >= limit && offset < end ? $"the source ends at offset {sourceEnd}, but the mirror continues to {end}" : null);

        MirrorVerification Result(string? difference) =>
            new(start, offset, end, batches, bytes, compacted, difference is null ? null : offset, difference);
    }

    private sealed class Cursor(Func<long, Task<VerifiedChunk>> read)
    {
        private ReadOnlyMemory<byte> rest;
        private bool isExhausted;

        public long LogStartOffset { get; private set; }

        public bool IsDamaged { get; private set; }

        /// <summary>Returns the current batch, or the default value if it starts after the range.</summary>
        public BatchEntry BatchIn(long from, long end) =>
            BatchEntry.TryRead(rest.Span, out var entry, out _) && BatchComparison.FirstOffsetOf(entry, from) < end ? entry : default;

        /// <summary>Moves to the first batch that ends at or after an offset. Returns false if the chunk has none.</summary>
        public bool TrySeek(long offset)
        {
            for (; BatchEntry.TryRead(rest.Span, out var entry, out _); rest = rest[entry.SizeInBytes..])
            {
                if (entry.LastOffset >= offset)
                {
                    return true;
                }
            }

            return false;
        }

        public async ValueTask SeekAsync(long offset)
        {
            if (!isExhausted && !TrySeek(offset))
            {
                (LogStartOffset, rest) = await read(offset).ConfigureAwait(false);
                isExhausted = rest.IsEmpty && LogStartOffset <= offset;
                IsDamaged = !rest.IsEmpty && !TrySeek(offset);
            }
        }
    }
}
