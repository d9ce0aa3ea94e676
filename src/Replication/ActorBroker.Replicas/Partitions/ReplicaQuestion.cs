using ActorBroker.Model;
using ActorBroker.Storage;
using ActorBroker.Storage.Compaction;

namespace ActorBroker.Replicas.Partitions;

/// <summary>What this node asks a replica of its own: answered by the replica, or refused by whoever finds that it does not serve.</summary>
internal interface IReplicaQuestion
{
    /// <param name="error">Why the replica does not serve.</param>
    /// <param name="reason">The same for people; null when there is nothing to add.</param>
    void Refuse(ReplicaError error, string? reason);
}

/// <inheritdoc cref="IReplicaQuestion"/>
internal abstract class ReplicaQuestion<TAnswer> : IReplicaQuestion
{
    private readonly TaskCompletionSource<TAnswer> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<TAnswer> Answer => answer.Task;

    public void Reply(TAnswer value) => answer.TrySetResult(value);

    public abstract void Refuse(ReplicaError error, string? reason);
}

/// <summary>Moves the log start offset up; -1 means to the high watermark.</summary>
internal sealed class DeleteRecords(Offset before) : ReplicaQuestion<DeletedRecords>
{
    public Offset Before => before;

    public override void Refuse(ReplicaError error, string? reason) => Reply(new DeletedRecords(error, Offset.Unknown));
}

/// <summary>Raises the log start offset for the retention of a tiered log.</summary>
internal sealed class AdvanceLogStart(Offset start, LeaderEpoch epoch) : ReplicaQuestion<DeletedRecords>
{
    public Offset Start => start;

    public LeaderEpoch Epoch => epoch;

    public override void Refuse(ReplicaError error, string? reason) => Reply(new DeletedRecords(error, Offset.Unknown));
}

/// <summary>Answered with the job to run; with null when there is nothing to compact any more.</summary>
internal sealed class BeginCompaction(CompactionLimits limits) : ReplicaQuestion<CompactionJob?>
{
    public CompactionLimits Limits => limits;

    public override void Refuse(ReplicaError error, string? reason) => Reply(null);
}

/// <summary>Puts the job's result in place, or gives it up after an error; answered with null when nothing was put in place.</summary>
internal sealed class EndCompaction(CompactionJob job, Exception? error) : ReplicaQuestion<CompactionResult?>
{
    public CompactionJob Job => job;

    public Exception? Error => error;

    public override void Refuse(ReplicaError error, string? reason)
    {
        try
        {
            job.Log.AbandonCompaction(job, null);
        }
        catch (IOException)
        {
            // What is left of it goes when the log is opened next.
        }

        Reply(null);
    }
}

/// <summary>Begins to move the replica into another data directory.</summary>
internal sealed class BeginMove(string directoryPath) : ReplicaQuestion<MoveBegun>
{
    public string DirectoryPath => directoryPath;

    public override void Refuse(ReplicaError error, string? reason) => Reply(new MoveBegun(null, reason ?? "the replica is not open"));
}

/// <param name="Move">What is to be copied; null when the replica is in that directory already, or cannot be moved.</param>
/// <param name="Problem">Why it cannot be moved; null when nothing is wrong.</param>
internal sealed record MoveBegun(ReplicaMove? Move, string? Problem);

/// <summary>Puts a copy that has caught up into the log's place.</summary>
internal sealed class CompleteMove(ReplicaMove move) : ReplicaQuestion<MoveEnded>
{
    public ReplicaMove Move => move;

    public override void Refuse(ReplicaError error, string? reason) => Reply(new MoveEnded(false, null));
}

/// <param name="IsDone">False: try again later.</param>
internal sealed record MoveEnded(bool IsDone, string? Problem);
