using ActorBroker.Storage;
using ActorBroker.Storage.Files;

namespace ActorBroker.Controllers;

/// <summary>Published on the node's event stream each time the metadata journal cannot store something for lack of space.</summary>
internal sealed record JournalFull
{
    public static JournalFull Instance { get; } = new();
}

/// <summary>
/// Keeps disk space allocated ahead of the metadata journal and reports when it runs out. The journal's writer calls the
/// methods; any thread may read the properties.
/// </summary>
internal sealed class JournalSpace(LogManager logs, PartitionLog log)
{
    /// <summary>Smaller appends are simply attempted: a full XFS rejects even the allocation of space that a file already has.</summary>
    private const int LargeAppendBytes = 128 * 1024;

    /// <summary>The number of maintenance runs for which a rejected append counts, so that its retry gets the error.</summary>
    private const int RejectionRuns = 2;

    private const int BlockBytes = 4096;

    private readonly PreallocatedTail tail = new(log);
    private readonly long targetBytes = (log.Directory.Reserve?.TargetBytes ?? 0) / 2;
    private volatile bool isLow;
    private volatile bool isExhausted;
    private volatile int rejectionRunsLeft;

    public string Directory => log.Directory.Path;

    /// <summary>Gets whether the remaining space has to be saved for restarts, elections and deletions.</summary>
    public bool IsLow => isLow || rejectionRunsLeft > 0;

    /// <summary>Gets whether a write is waiting for space.</summary>
    public bool IsExhausted => isExhausted;

    /// <summary>Gets whether a new segment could be preallocated in place of the active one.</summary>
    public bool AllowsRoll => targetBytes == 0 || log.Directory.FileSystem.AvailableBytes(Directory) >= 2 * targetBytes;

    /// <summary>Returns false if an append is known not to fit. Attempting it would cost the space that is allocated.</summary>
    public bool TryAdmit(int bytes)
    {
        if (bytes < LargeAppendBytes || log.Directory.Reserve is not { } reserve || tail.TryEnsure(bytes)
            || (reserve.HeldBytes >= bytes && reserve.TryRelease(bytes + LargeAppendBytes, 0) && tail.TryEnsure(bytes)))
        {
            return true;
        }

        rejectionRunsLeft = RejectionRuns;
        return false;
    }

    /// <summary>
    /// Gets one block for a start on a full disk without any reserve, as after an upgrade, by giving up the cleaner's
    /// checkpoint. At worst, the cleaner then compacts some segments again.
    /// </summary>
    public void PrepareStart()
    {
        if (log.Directory is { IsFull: true, Reserve.HeldBytes: 0 } && !tail.TryEnsure(BlockBytes))
        {
            log.Directory.FileSystem.DeleteFile(Path.Combine(Directory, LogFileNames.CleanerOffsetCheckpoint));
            tail.TryEnsure(BlockBytes);
        }
    }

    public void OnWriteFailed()
    {
        isExhausted = true;
        tail.Reset();
    }

    public void OnWriteResumed() => isExhausted = false;

    /// <summary>Restores the allocation once an eighth of it is used.</summary>
    public void Replenish()
    {
        if (log.Directory.Reserve is { } reserve)
        {
            var hasTail = tail.Bytes > targetBytes / 8 * 7 || tail.TryEnsure(targetBytes) || tail.TryEnsure(targetBytes / 2);
            isLow = tail.IsSupported ? !hasTail : reserve.HeldBytes + log.Directory.Space.AvailableBytes < targetBytes / 2;
        }
    }

    /// <summary>Runs once a second.</summary>
    public void Maintain()
    {
        logs.ReclaimSpaceWithoutBroker();
        rejectionRunsLeft = Math.Max(0, rejectionRunsLeft - 1);
        Replenish();
    }
}
