using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Who writes: decides whether the append is checked against <c>min.insync.replicas</c>.</summary>
public enum RequiredAcks : short
{
    /// <summary>Every in-sync replica.</summary>
    All = -1,

    /// <summary>Nobody: the producer hears nothing.</summary>
    None = 0,

    /// <summary>The leader.</summary>
    Leader = 1,
}

/// <summary>What came of an append.</summary>
/// <param name="Error">None when the records are written, and are as safe as was asked for.</param>
/// <param name="BaseOffset">Offset of the first record; unknown on an error.</param>
/// <param name="LogAppendTimeMs">The broker's time when the topic says LogAppendTime, else -1.</param>
/// <param name="LogStartOffset">Earliest readable offset, where it is known.</param>
/// <param name="Message">What was wrong, for people; null when there is nothing to add to the error.</param>
public readonly record struct AppendOutcome(
    ReplicaError Error, Offset BaseOffset, long LogAppendTimeMs, Offset LogStartOffset, string? Message = null)
{
    public static AppendOutcome Failed(ReplicaError error, string? message = null) => new(error, Offset.Unknown, -1, Offset.Unknown, message);
}

/// <summary>
/// The message that appends validated batches to a partition. The sender owns it: it may pool it, and must keep the memory
/// of the batches alive until <see cref="Complete"/>.
/// </summary>
public abstract class Append
{
    /// <summary>One or more complete v2 batches, already validated. Base offsets and leader epochs are patched in place.</summary>
    public Memory<byte> Batches { get; protected set; }

    public RequiredAcks Acks { get; protected set; }

    /// <summary>The time stamped on records of a LogAppendTime topic, milliseconds; -1 otherwise.</summary>
    public long LogAppendTimeMs { get; protected set; } = -1;

    /// <summary>The leader epoch in which alone it may be appended: a coordinator's, whose state belongs to it. Unknown: in any.</summary>
    public LeaderEpoch ExpectedEpoch { get; protected set; } = LeaderEpoch.Unknown;

    /// <summary>Gets or sets the offset that the first record must get; unknown for any offset.</summary>
    internal Offset ExpectedOffset { get; set; } = Offset.Unknown;

    /// <summary>Gets whether a single replica syncs before it responds, although its topic does not require that.</summary>
    internal bool NeedsSync { get; init; }

    /// <summary>Gets or sets the system timestamp at which a producer's append entered the replica's inbox; otherwise 0.</summary>
    internal long QueuedAt { get; set; }

    /// <summary>Whether clients wrote it (and producer sequences are checked), or a coordinator of this node.</summary>
    public bool FromClient { get; protected set; } = true;

    /// <summary>Of a transaction's marker: the <c>transaction.version</c> of its producer. From 2 on the marker has a newer epoch than the transaction (KIP-890).</summary>
    public short TransactionVersion { get; protected set; }

    /// <summary>Whether anything of its connection was refused: only then <see cref="OvertakesRefused"/> is asked.</summary>
    public virtual bool MayOvertakeRefused => false;

    /// <summary>Whether an earlier one of the same producer was refused while this one was on its way: the log must not take it first.</summary>
    /// <param name="isNext">Whether the log has all that the producer sent before.</param>
    public virtual bool OvertakesRefused(bool isNext) => false;

    /// <summary>Called when the batches are in the log and wait for replicas or the disk, before <see cref="Complete"/> and on the same terms.</summary>
    public virtual void Written()
    {
    }

    /// <summary>Called exactly once, on a thread of the replica's dispatcher: must be short and must not throw.</summary>
    public abstract void Complete(in AppendOutcome outcome);
}
