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
}
