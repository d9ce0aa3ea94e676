namespace ActorBroker.Mirroring.Fetching;

/// <summary>Upper bounds of both logs' end offsets at one time.</summary>
/// <param name="RetentionMs">The topic's <c>delete.retention.ms</c> at that time.</param>
internal readonly record struct FetchCheckpoint(long AtMs, long RetentionMs, long MirrorEnd, long SourceEnd)
{
    /// <summary>Returns a time at which the mirror was either empty or had all of the source's records.</summary>
    public static FetchCheckpoint Intact(long atMs, long retentionMs) => new(atMs, retentionMs, 0, 0);
}

/// <summary>The pure core that bounds which tombstones and transaction markers the source can have removed too early.</summary>
/// <remarks>
/// A cleaner first removes the records that a tombstone or marker ends, and the tombstone or marker itself at least
/// <c>delete.retention.ms</c> later. So a removed one matters only if it existed that long ago, and only to the records that the mirror
/// had fetched by then.
/// </remarks>
internal sealed class FetchHistory
{
    private const int CheckpointsPerRetention = 16;

    private readonly List<FetchCheckpoint> checkpoints = [];

    /// <summary>Adds the newest checkpoint, and thins out the others.</summary>
    public void Add(FetchCheckpoint next)
    {
        while (checkpoints is [var first, ..] && next.AtMs - first.AtMs >= first.RetentionMs)
        {
            checkpoints.RemoveAt(0);
        }

        if (checkpoints is [.., var kept, var last] && last.AtMs - kept.AtMs <= kept.RetentionMs / CheckpointsPerRetention)
        {
            checkpoints.RemoveAt(checkpoints.Count - 1);
        }

        checkpoints.Add(next);
    }

    /// <summary>Returns the oldest checkpoint that is more recent than the retention; null if there is none.</summary>
    /// <param name="retentionMs">The source's current setting. Raising it does not extend the life of existing tombstones.</param>
    public FetchCheckpoint? OldestWithin(long retentionMs, long nowMs) =>
        checkpoints.FindIndex(one => nowMs - one.AtMs < Math.Min(one.RetentionMs, retentionMs)) is >= 0 and var index
            ? checkpoints[index]
            : null;

    /// <summary>Returns the latest checkpoint whose records the mirror has, or at which it had none of its current records.</summary>
    public FetchCheckpoint? LatestIntact(long startOffset, long endOffset) =>
        checkpoints.FindLastIndex(one => one.SourceEnd <= endOffset || one.MirrorEnd <= startOffset) is >= 0 and var index
            ? checkpoints[index]
            : null;
}
