using ActorBroker.Model;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Repair;

/// <summary>Reads batches for another replica's repair: checked, so that damage does not spread.</summary>
internal static class WholeBatches
{
    /// <inheritdoc cref="PartitionLog.ReadWhole"/>
    public static byte[] Read(LogView view, Offset from, Offset until, int maxBytes)
    {
        // Damage below the log start can hide the batches after it in the same segment.
        view = view.FromFirstSegment();
        using var bytes = new MemoryStream();
        for (var next = from; next < until;)
        {
            var read = view.ReadChecked(next, maxBytes, until, atLeastOneBatch: true);
            var slice = read.Slice.ToArray();
            read.Slice.Release();
            if (read.Status != ReadStatus.Ok || bytes.Length + slice.Length > maxBytes)
            {
                return [];
            }

            if (slice.Length == 0)
            {
                break;
            }

            bytes.Write(slice);
            for (var at = 0; at < slice.Length;)
            {
                if (!BatchHeader.TryRead(slice.AsSpan(at), out var header) || header.Size > slice.Length - at || !BatchChecksum.IsValid(slice.AsSpan(at, header.Size)))
                {
                    return [];
                }

                next = header.NextOffset;
                at += header.Size;
            }
        }
        return bytes.ToArray();
    }

    /// <summary>
    /// Returns one batch that shows that this log can replace a range that it cannot supply byte for byte, because it has
    /// compacted or deleted the start of the range. Returns nothing if damage is in the way.
    /// </summary>
    public static byte[] ReadSubstitute(LogView view, Offset from, Offset until)
    {
        var start = Offset.Max(from, view.LocalStartOffset);
        var slice = view.ReadChecked(start, maxBytes: 0, view.HighWatermark, atLeastOneBatch: true, ChecksumCheck.Always).Slice;
        try
        {
            var batch = slice.ToArray();
            return BatchHeader.TryRead(batch, out var header) && (from < view.FirstSegmentBaseOffset || header.BaseOffset >= until)
                ? batch
                : [];
        }
        finally
        {
            slice.Release();
        }
    }
}
