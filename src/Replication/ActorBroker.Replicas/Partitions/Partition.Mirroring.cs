using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

/// <summary>The result of an operation on a mirror partition.</summary>
/// <param name="Offset">The resulting offset, as described by the operation. Unknown on an error.</param>
/// <param name="Message">The details of the error, if there are any.</param>
internal readonly record struct MirrorOutcome(ReplicaError Error, Offset Offset, string? Message = null)
{
    public static MirrorOutcome Failed(ReplicaError error, string? message = null) => new(error, Offset.Unknown, message);
}

/// <summary>The result of sealing a mirror partition.</summary>
/// <param name="SwitchOffset">The end of the source's records. The abort markers start here.</param>
/// <param name="HighestProducerId">The highest id among the unexpired producers of the partition, or none.</param>
internal readonly record struct MirrorSeal(
    ReplicaError Error, Offset SwitchOffset, int AbortedTransactions, ProducerId HighestProducerId, string? Message = null)
{
    public static MirrorSeal Failed(ReplicaError error, string? message = null) => new(error, Offset.Unknown, 0, ProducerId.None, message);
}

// The operations run in call order. Each fails with NotLeader unless this replica leads in the given epoch and the
// state of the mirror allows the operation.
public sealed partial class Partition
{
    /// <summary>Gets the name of the cluster link that makes the partition read-only, or null if it is writable.</summary>
    public string? MirrorLink => standing.Mirror?.Link;

    /// <summary>Gets the response to producers while the partition is a mirror, or null if it is writable.</summary>
    public AppendOutcome? MirrorRejection => standing.Mirror?.Reject(Id.Topic);

    /// <summary>
    /// Appends the source's batches at their own offsets, and returns the log end after them once they are committed.
    /// Batches that the log already has and a partial last batch are skipped. Calls may be pipelined.
    /// </summary>
    /// <param name="batches">The fetched bytes, in use until the task completes. Their leader epochs are overwritten.</param>
    /// <param name="fetchOffset">The offset that was fetched. Above the log end, it means that an earlier append failed.</param>
    /// <returns>InvalidBatches for corrupt data; OffsetOutOfRange if the batches do not continue the log.</returns>
    internal Task<MirrorOutcome> AppendMirroredAsync(Memory<byte> batches, Offset fetchOffset, LeaderEpoch epoch) =>
        MirroredBatches.TryPrepare(ref batches, epoch, out var error)
            ? Ask(new AppendMirrored(batches, fetchOffset, epoch))
            : Task.FromResult(MirrorOutcome.Failed(ReplicaError.InvalidBatches, error));

    /// <summary>
    /// Raises the log start offset on all in-sync replicas, and returns it. An offset within the log is limited to the
    /// high watermark. An offset beyond the log end empties the log, which continues there.
    /// </summary>
    internal async Task<MirrorOutcome> AdvanceMirrorStartAsync(Offset start, LeaderEpoch epoch)
    {
        var result = await Ask(new AdvanceMirrorStart(start, epoch)).ConfigureAwait(false);
        return new MirrorOutcome(result.Error, result.LowWatermark);
    }

    /// <summary>Aborts the open transactions and waits until the whole log is committed. May be repeated on any leader.</summary>
    internal Task<MirrorSeal> SealMirrorAsync(LeaderEpoch epoch) => Ask(new SealMirror(epoch));
}
