using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Repair;

/// <summary>Puts another replica's bytes in the place of damaged ones, if they are what was there. Used by the log's writer.</summary>
/// <param name="content">Of the newest view.</param>
internal sealed class SpanRepair(DirectoryState state, LogContent content, KnownDamage damage, DamagedSpan span)
{
    /// <summary>Writes the bytes durably and reads them again.</summary>
    /// <returns>Why nothing was changed, or the damage could not be removed; null when the span is whole.</returns>
    public string? TryRun(ReadOnlyMemory<byte> batches)
    {
        var index = IndexOfSegment();
        if (index < 0 || damage.FirstPosition(span.Segment, span.Position, span.Position + 1) != span.Position)
        {
            return "the damaged bytes are no longer part of the log";
        }

        if (Difference(index, batches.Span) is { } difference)
        {
            return difference;
        }

        var isWritten = false;
        state.Guard(() =>
        {
            span.Segment.Write(batches.Span, span.Position);
            span.Segment.Sync();
            var onDisk = new byte[span.Length];
            isWritten = span.Segment.Read(onDisk, span.Position) == span.Length && batches.Span.SequenceEqual(onDisk);
        });
        if (!isWritten)
        {
            return "the data read back from the disk differs from what was written";
        }

        // Recovery may have indexed the damaged headers.
        content.Segments[index].HasDamagedIndex = true;
        damage.Forget(span.Segment, span.Position, span.Position + span.Length);
        return null;
    }

    private int IndexOfSegment()
    {
        for (var i = 0; i < content.Segments.Length; i++)
        {
            if (content.Segments[i].Log == span.Segment && span.Position + span.Length <= content.SizeOf(i))
            {
                return i;
            }
        }
        return -1;
    }

    /// <summary>What makes the batches another thing than what was written at the span; null when nothing does.</summary>
    private string? Difference(int index, ReadOnlySpan<byte> batches)
    {
        if (batches.Length != span.Length)
        {
            return $"its copy has {batches.Length} bytes";
        }

        var next = span.From;
        var tail = index == content.Segments.Length - 1 ? content.Tail : default;
        var lastOffsets = new Dictionary<int, Offset>();
        for (var at = 0; at < batches.Length;)
        {
            if (!BatchHeader.TryRead(batches[at..], out var header) || header.Size > batches.Length - at)
            {
                return "its data does not consist of complete batches";
            }

            if (!BatchChecksum.IsValid(batches.Slice(at, header.Size)))
            {
                return $"its batch at offset {header.BaseOffset} does not match its checksum";
            }

            if (header.BaseOffset < next || header.NextOffset > span.Until)
            {
                return $"its batch with offsets {header.BaseOffset} to {header.LastOffset} does not fit between {next} and {span.Until}";
            }

            var epoch = content.Epochs.EpochOf(header.BaseOffset);
            if (header.Magic == RecordBatch.CurrentMagic && epoch != LeaderEpoch.Unknown && epoch != header.LeaderEpoch)
            {
                return $"its batch at offset {header.BaseOffset} has leader epoch {header.LeaderEpoch} instead of {epoch}";
            }

            var position = (int)span.Position + at;
            if (tail.CoversPosition(position) && tail.At(position)?.LastOffset != header.LastOffset)
            {
                return $"its batch at offset {header.BaseOffset} is not the one that was written here";
            }

            lastOffsets[position] = header.LastOffset;
            next = header.NextOffset;
            at += header.Size;
        }
        return IsAsIndexed(index, lastOffsets) ? null : "its batch boundaries do not match the index";
    }

    /// <summary>Whether a batch ends with the offset that the index says wherever the index says that one begins.</summary>
    private bool IsAsIndexed(int segment, Dictionary<int, Offset> lastOffsets)
    {
        var index = content.OffsetIndexOf(segment);
        var i = index.FloorByPosition((int)span.Position - 1) + 1;
        for (; index.TryGetOffsetEntry(i, out var relative, out var position) && position < span.Position + span.Length; i++)
        {
            if (!lastOffsets.TryGetValue(position, out var last) || last != content.Segments[segment].BaseOffset + relative)
            {
                return false;
            }
        }
        return true;
    }
}
