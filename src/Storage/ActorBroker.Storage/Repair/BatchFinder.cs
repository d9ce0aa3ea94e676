using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Repair;

/// <summary>Finds the next intact batch after damage, byte by byte and without an index.</summary>
internal static class BatchFinder
{
    private const int ChunkBytes = 64 * 1024;

    /// <summary>Returns the position of the first valid batch within the offsets, or <paramref name="end"/>.</summary>
    public static long Find(LogFile file, long start, long end, Offset lowest, Offset until)
    {
        var chunk = new byte[ChunkBytes + BatchHeader.MaxSize];
        for (var position = start; position < end; position += ChunkBytes)
        {
            var bytes = chunk.AsSpan(0, file.Read(chunk.AsSpan(0, (int)Math.Min(chunk.Length, end - position)), position));
            for (var at = 0; at < ChunkBytes && at + BatchHeader.MaxSize <= bytes.Length; at++)
            {
                if (bytes[at + RecordBatch.MagicAt] == RecordBatch.CurrentMagic && BatchHeader.TryRead(bytes[at..], out var header)
                    && header.BaseOffset >= lowest && header.LastOffset < until && header.Size <= end - position - at
                    && header.RecordCount >= 0 && header.RecordCount - 1 <= header.LastOffsetDelta
                    && BatchChecksum.IsValid(file, position + at, header.Size))
                {
                    return position + at;
                }
            }
        }

        return end;
    }
}
