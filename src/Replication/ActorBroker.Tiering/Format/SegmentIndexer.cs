using System.Buffers;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Tiering.Format;

/// <summary>Verifies the batches of a local segment and divides them into chunks, so that local damage is never uploaded.</summary>
internal sealed class SegmentIndexer(SegmentKey key, SegmentSource source, int chunkBytes)
{
    private Offset nextOffset = key.BaseOffset;
    private long maxProducerId = ProducerId.None.Value;
    private long position;
    private uint crc;

    /// <exception cref="InvalidDataException">The segment is damaged.</exception>
    public SegmentManifest Build(CancellationToken cancellation)
    {
        List<SegmentChunk> chunks = [];
        Span<byte> header = stackalloc byte[BatchHeader.MaxSize];
        while (position < source.Size)
        {
            cancellation.ThrowIfCancellationRequested();
            var left = source.Size - position;
            var start = header[..(int)Math.Min(header.Length, left)];
            source.Read(start, position);
            if (!BatchHeader.TryRead(start, out var first) || first.Size > left)
            {
                throw Damaged(position);
            }

            var length = (int)Math.Min(Math.Max(chunkBytes, first.Size), left);
            var buffer = ArrayPool<byte>.Shared.Rent(length);
            source.Read(buffer.AsSpan(0, length), position);
            chunks.Add(TakeChunk(buffer.AsSpan(0, length)));
            ArrayPool<byte>.Shared.Return(buffer);
            position += chunks[^1].Size;
        }

        return new SegmentManifest
        {
            Size = source.Size,
            NextOffset = source.NextOffset,
            MaxTimestamp = source.MaxTimestamp,
            LeaderEpoch = source.LeaderEpoch,
            LogStartOffset = source.LogStartOffset,
            Epochs = source.Epochs,
            Aborted = source.Aborted,
            Crc = crc,
            MaxProducerId = maxProducerId,
            Chunks = chunks,
        };
    }

    /// <summary>Consumes the whole batches at the start of the bytes.</summary>
    private SegmentChunk TakeChunk(ReadOnlySpan<byte> bytes)
    {
        var (size, maxTimestamp) = (0, RecordBatch.NoTimestamp);
        while (BatchHeader.TryRead(bytes[size..], out var batch) && batch.Size <= bytes.Length - size)
        {
            if (!BatchChecksum.IsValid(bytes.Slice(size, batch.Size))
                || batch.BaseOffset < nextOffset || batch.NextOffset > source.NextOffset)
            {
                throw Damaged(position + size);
            }

            nextOffset = batch.NextOffset;
            maxTimestamp = Math.Max(maxTimestamp, batch.MaxTimestamp);
            maxProducerId = Math.Max(maxProducerId, batch.ProducerId.Value);
            size += batch.Size;
        }

        crc = Crc32C.Append(crc, bytes[..size]);
        return size > 0 ? new(position, size, Crc32C.Compute(bytes[..size]), nextOffset, maxTimestamp) : throw Damaged(position);
    }

    private InvalidDataException Damaged(long at) =>
        new($"The local segment {key.BaseOffset} of {key.Topic.Name}-{key.Partition} has an invalid batch at position {at}.");
}
