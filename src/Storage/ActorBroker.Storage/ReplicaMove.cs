using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Reading;

namespace ActorBroker.Storage;

/// <summary>The copy of a replica that is being moved. Who writes to it and who gives it up are different threads.</summary>
internal sealed class FutureLog(PartitionLog log)
{
    public PartitionLog Log => log;

    /// <summary>Held by whoever writes to the copy, or deletes it.</summary>
    public Lock Gate { get; } = new();

    public bool IsGivenUp { get; private set; }

    public void GiveUp()
    {
        lock (Gate)
        {
            IsGivenUp = true;
            log.Delete();
        }
    }
}

/// <summary>A replica that is being copied into another log directory of the node while it serves (AlterReplicaLogDirs). The copy is a log of its own, in a
/// directory whose name ends with "-future". One thread at a time.</summary>
public sealed class ReplicaMove
{
    private readonly FutureLog future;
    private int sourceResets;

    internal ReplicaMove(PartitionLog source, FutureLog future)
    {
        Source = source;
        this.future = future;
        sourceResets = source.Compaction.Resets;
    }

    public PartitionLog Source { get; }

    /// <summary>The copy.</summary>
    public PartitionLog Target => future.Log;

    /// <summary>Records that the copy is behind.</summary>
    public long OffsetLag => Math.Max(0, Source.View.LogEndOffset - Target.View.LogEndOffset);

    /// <summary>Copies some batches. Not the source's writer: a mover of its own.</summary>
    /// <param name="maxBytes">At most so many bytes, but one batch.</param>
    /// <returns>Bytes copied; 0 when the copy has caught up. Throws <see cref="IOException"/>, also when the move was given up meanwhile.</returns>
    public long Copy(int maxBytes, long nowMs)
    {
        lock (future.Gate)
        {
            return future.IsGivenUp
                ? throw new IOException($"the move of {Source.Partition} to {Target.Directory.Path} was abandoned")
                : CopyBatches(maxBytes, nowMs);
        }
    }

    private long CopyBatches(int maxBytes, long nowMs)
    {
        var resets = Source.Compaction.Resets;
        var from = Source.View;
        // Retention at the source, or a truncation there, may have overtaken the copy.
        if (Target.View.LogEndOffset < from.LocalStartOffset || resets != sourceResets)
        {
            Target.Tiers.RestartAfter(Source.Tiers.ReadPrefix(from));
            sourceResets = resets;
        }
        else if (Target.View.LogEndOffset > from.LogEndOffset)
        {
            Target.TruncateTo(from.LogEndOffset);
        }

        if (Target.View.LatestEpoch != LeaderEpoch.Unknown)
        {
            var end = from.EndOffsetForEpoch(Target.View.LatestEpoch);
            if (end.EndOffset != Offset.Unknown && end.EndOffset < Target.View.LogEndOffset)
            {
                Target.TruncateTo(end.EndOffset);
            }
        }
        var read = from.ReadChecked(Target.View.LogEndOffset, maxBytes, from.LogEndOffset, atLeastOneBatch: true, ChecksumCheck.Always);
        if (read.Status != ReadStatus.Ok)
        {
            throw new IOException($"{Source.Partition} cannot be read at offset {Target.View.LogEndOffset}: {read.Status}");
        }

        if (read.Slice.IsEmpty)
        {
            return 0;
        }

        byte[] bytes;
        try
        {
            bytes = read.Slice.ToArray();
        }
        finally
        {
            read.Slice.Release();
        }
        var result = Target.AppendAsFollower(bytes, nowMs);
        return result.Status == AppendStatus.Appended
            ? bytes.Length
            : throw new IOException($"{Source.Partition} cannot be copied to {Target.Directory.Path}: {result.Status}");
    }
}
