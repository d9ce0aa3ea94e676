using ActorBroker.Model;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Reading;

/// <summary>A segment that receives no more appends, as the source of a remote copy. Thread-safe.</summary>
internal sealed class ClosedSegment(LogView view, KnownDamage damage, int index)
{
    private readonly Segment segment = view.Content.Segments[index];

    public Offset BaseOffset => segment.BaseOffset;

    /// <summary>Gets the base offset of the next segment.</summary>
    public Offset EndOffset => view.Content.EndOf(index);

    public int Size => segment.Size;

    /// <summary>Gets the largest record timestamp as the batches have it, or -1.</summary>
    public long MaxTimestamp => segment.VerifyMaxTimestamp();

    /// <summary>Gets the time from which retention counts the segment's age.</summary>
    public long RetentionTimestampMs => MaxTimestamp is >= 0 and var newest ? newest : segment.LastWriteMs;

    /// <summary>Gets the leader epochs of the records that are at or above the log start offset.</summary>
    public EpochStart[] Epochs => view.LeaderEpochs.TruncateFromStart(BaseOffset).TruncateFromEnd(EndOffset).Entries.ToArray();

    /// <summary>Opens all batches without verifying their checksums. The caller releases the slice.</summary>
    /// <exception cref="IOException">The segment was deleted or is known to be damaged.</exception>
    public FileSlice Open() => damage.RangesOf(segment.Log) is [var range, ..]
        ? throw new IOException($"{segment.Log.Path} is damaged at offset {range.Offset} and cannot be copied until it is repaired.")
        : new FileSlice(segment.Log, segment.Log.Acquire(), 0, Size);

    /// <summary>
    /// Returns the aborted transactions that overlap the segment, including those whose marker is in a later segment. The
    /// list is complete if the segment ends at or below the last stable offset.
    /// </summary>
    /// <exception cref="IOException">An index cannot be read.</exception>
    public List<AbortedTransaction> ReadAbortedTransactions() => view.FindAbortedTransactions(BaseOffset, EndOffset);
}
