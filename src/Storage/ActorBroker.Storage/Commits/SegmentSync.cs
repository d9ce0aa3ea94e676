using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>Syncs segments whose entries in the commit log are to go.</summary>
internal static class SegmentSync
{
    /// <summary>From so many files on, one sync of the whole file system is cheaper than one of each.</summary>
    private const int ManyFiles = 128;

    private const int StepBytes = 256 * 1024;

    /// <summary>The granularity of a log's step boundaries, a multiple of the usual page sizes.</summary>
    private const int PhaseBytes = 16 * 1024;

    /// <summary>
    /// Sends each whole step of a segment to the disk when the tail that completes it is committed. Else all of a commit file's bytes go there at once when it is full, and commits queue behind them.
    /// The rest of the tail stays, since its last page is written to again.
    /// </summary>
    public static void WriteBack(in LogTail tail)
    {
        // Evenly loaded partitions grow in lockstep. With the same boundaries, their steps would all reach the disk together.
        var phase = (uint)StringComparer.Ordinal.GetHashCode(tail.Directory.Path) % (StepBytes / PhaseBytes) * PhaseBytes;
        var (from, to) = (StepStart(tail.Position, phase), StepStart(tail.Position + tail.Length, phase));
        if (to > from)
        {
            tail.File.BeginWriteBack(from, to - from);
        }
    }

    public static void All(DirectoryState state, IReadOnlyCollection<LogFile> files)
    {
        if (files.Count >= ManyFiles && state.FileSystem.TrySyncAll(state.Path))
        {
            return;
        }

        foreach (var file in files)
        {
            try
            {
                file.Sync();
            }
            catch (DirectoryNotFoundException)
            {
                // The log was deleted or set aside meanwhile, and synced for that.
            }
        }
    }

    private static long StepStart(long position, long phase) => Math.Max(0, position - ((position + phase) % StepBytes));
}
