using System.Buffers.Binary;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Segments;

/// <summary>The right values of the two header fields that a batch's checksum does not cover.</summary>
internal readonly record struct HeaderFix(Offset BaseOffset, LeaderEpoch LeaderEpoch)
{
    /// <summary>Durably writes the fields into the batch at a position.</summary>
    public void Apply(LogFile file, long position)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, BaseOffset.Value);
        file.Write(bytes, position);
        BinaryPrimitives.WriteInt32BigEndian(bytes, LeaderEpoch.Value);
        file.Write(bytes[..sizeof(int)], position + RecordBatch.LeaderEpochAt);
        file.Sync();
    }
}

/// <summary>Judges a batch's base offset and leader epoch by its neighbors. Does no I/O.</summary>
/// <param name="Previous">The batch before it in the segment; null if there is none, or it is unknown.</param>
/// <param name="Following">The batch after it in the segment; null if there is none, or it is unreadable.</param>
/// <param name="Lowest">The offset after the previous batch, or the segment's base offset.</param>
/// <param name="SegmentEnd">The offset after the last one that the segment may hold.</param>
internal readonly record struct BatchPlacement(
    BatchHeader Batch, BatchHeader? Previous, BatchHeader? Following, Offset Lowest, Offset SegmentEnd)
{
    /// <summary>Gets whether the batch overlaps a neighbor. If it continues the previous batch, the following one is to blame.</summary>
    public bool HasWrongOffset =>
        Batch.BaseOffset < Lowest || Batch.NextOffset > SegmentEnd || (Batch.BaseOffset > Lowest && Batch.NextOffset > Limit);

    private Offset Limit => Following?.BaseOffset ?? SegmentEnd;

    /// <summary>Returns whether only this batch contradicts the log's epochs. A run of such batches is not a flipped bit.</summary>
    public bool HasWrongEpoch(LeaderEpochCache epochs) =>
        Contradicts(Batch, epochs)
        && !(Previous is { } previous && Contradicts(previous, epochs))
        && !(Following is { } following && Contradicts(following, epochs));

    public bool IsWrong(LeaderEpochCache epochs) => HasWrongOffset || HasWrongEpoch(epochs);

    /// <summary>Returns the right fields of a batch with a valid checksum, or null if its neighbors leave a choice.</summary>
    public HeaderFix? FindFix(LeaderEpochCache epochs) =>
        Batch.Magic != RecordBatch.CurrentMagic ? null
        : HasWrongOffset ? Lowest + Batch.LastOffsetDelta + 1 == Limit ? new HeaderFix(Lowest, Batch.LeaderEpoch) : null
        : HasWrongEpoch(epochs) ? new HeaderFix(Batch.BaseOffset, epochs.EpochOf(Batch.LastOffset))
        : null;

    public static bool Contradicts(in BatchHeader batch, LeaderEpochCache epochs) =>
        epochs.EpochOf(batch.LastOffset) is var epoch
        && epoch != batch.LeaderEpoch && epoch != LeaderEpoch.Unknown && batch.LeaderEpoch != LeaderEpoch.Unknown;
}
