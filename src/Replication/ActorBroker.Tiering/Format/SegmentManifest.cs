using ActorBroker.Model;
using ActorBroker.ObjectStorage;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Tiering.Format;

/// <summary>What the leader knows about a segment without reading it.</summary>
internal abstract record SegmentDescription
{
    /// <summary>Gets the size of the batches in bytes.</summary>
    public required long Size { get; init; }

    /// <summary>Gets the offset after the segment.</summary>
    public required Offset NextOffset { get; init; }

    /// <summary>Gets the timestamp that retention uses.</summary>
    public required long MaxTimestamp { get; init; }

    /// <summary>Gets the epoch of the leader that uploaded the segment.</summary>
    public required LeaderEpoch LeaderEpoch { get; init; }

    /// <summary>Gets the partition's log start offset at the time of the upload.</summary>
    public required Offset LogStartOffset { get; init; }

    /// <summary>Gets the leader epochs of the segment's batches.</summary>
    public required IReadOnlyList<EpochStart> Epochs { get; init; }

    /// <summary>Gets the aborted transactions that overlap the segment, including those with a later marker.</summary>
    public required IReadOnlyList<AbortedTransaction> Aborted { get; init; }
}

/// <summary>A closed local segment to upload.</summary>
internal sealed record SegmentSource : SegmentDescription
{
    public required ContentReader Read { get; init; }
}

/// <summary>Describes and indexes a remote segment. It is written after the batches, so it marks a complete copy.</summary>
internal sealed record SegmentManifest : SegmentDescription
{
    /// <summary>Gets the CRC-32C of the whole log object.</summary>
    public required uint Crc { get; init; }

    /// <summary>Gets the highest producer id of any batch, or -1.</summary>
    public required long MaxProducerId { get; init; }

    /// <summary>Gets the chunks, which cover the log object in order and without gaps.</summary>
    public required IReadOnlyList<SegmentChunk> Chunks { get; init; }
}

/// <summary>A run of whole batches: the unit of reading, verification and caching.</summary>
/// <param name="Crc">The CRC-32C of its bytes. Unlike the batches' CRCs, it also covers offsets, lengths and leader epochs.</param>
/// <param name="NextOffset">The offset after its last batch.</param>
/// <param name="MaxTimestamp">The highest timestamp of its batches, or -1.</param>
internal readonly record struct SegmentChunk(long Position, int Size, uint Crc, Offset NextOffset, long MaxTimestamp);
