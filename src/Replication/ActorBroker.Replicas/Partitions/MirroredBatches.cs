using System.Diagnostics.CodeAnalysis;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Validates and splits the batches that a source cluster returned, without copying or decompressing them.</summary>
internal static class MirroredBatches
{
    /// <summary>Checks checksums and offset order, stamps the local leader epoch, and drops a partial last batch.</summary>
    public static bool TryPrepare(ref Memory<byte> batches, LeaderEpoch epoch, [NotNullWhen(false)] out string? error)
    {
        var next = Offset.Zero;
        var entries = new BatchEntries(batches.Span);
        while (entries.MoveNext())
        {
            var batch = batches.Span[entries.CurrentPosition..entries.Position];
            if (!BatchHeader.TryRead(batch, out var header) || !BatchChecksum.IsValid(batch))
            {
                error = $"The source's batch at offset {entries.Current.OffsetField} is corrupt: its header or CRC is invalid.";
                return false;
            }

            if (header.BaseOffset < next || header.BaseOffset.Value >= long.MaxValue - header.LastOffsetDelta)
            {
                error = $"The source's batch at offset {header.BaseOffset} cannot follow offset {next - 1}.";
                return false;
            }

            if (header.Magic == RecordBatch.CurrentMagic)
            {
                BatchPatch.SetLeaderEpoch(batch, epoch.Value);
            }

            next = header.NextOffset;
        }

        batches = batches[..entries.Position];
        error = entries.Problem is BatchProblem.None or BatchProblem.Truncated
            ? null
            : $"The source's batch at byte {entries.Position} of the response cannot be read: {entries.Problem}.";
        return error is null;
    }

    /// <summary>Returns the batches from the first one that reaches the offset.</summary>
    public static Memory<byte> SkipBelow(Memory<byte> batches, Offset offset)
    {
        while (BatchHeader.TryRead(batches.Span, out var header) && header.LastOffset < offset)
        {
            batches = batches[header.Size..];
        }

        return batches;
    }

    /// <summary>Measures the leading batches that fit into the size limit and the offset range of one segment; at least one.</summary>
    public static (int Bytes, long Records) MeasureChunk(ReadOnlySpan<byte> batches, int maxBytes)
    {
        _ = BatchHeader.TryRead(batches, out var first);
        var (bytes, records) = (first.Size, (long)first.RecordCount);
        while (BatchHeader.TryRead(batches[bytes..], out var header)
            && header.Size <= maxBytes - bytes
            && header.LastOffset - first.BaseOffset < int.MaxValue)
        {
            bytes += header.Size;
            records += header.RecordCount;
        }

        return (bytes, records);
    }
}
