using ActorBroker.Storage;
using ActorBroker.Storage.Files;

namespace ActorBroker.Node;

/// <summary>Measures how much space a log directory must free so that writes do not reach <c>storage.min-free-bytes</c>.</summary>
internal sealed class DiskPressure(LogDirectory directory)
{
    private const long MaxHeadroomBytes = 2L << 30;

    /// <summary>A purge takes effect within a few checks, and writers continue meanwhile.</summary>
    private const int ChecksAhead = 5;

    private long? previousBytes;

    public DirectoryState State => directory.State;

    /// <summary>Returns the missing bytes, after removing the files that only wait for <c>file.delete.delay.ms</c>. It blocks.</summary>
    public long Measure()
    {
        var missing = 0L;
        directory.Use(_ =>
        {
            var available = State.FileSystem.AvailableBytes(State.Path);
            var headroom = Math.Min(State.FileSystem.TotalBytes(State.Path) / 10, MaxHeadroomBytes);
            var wanted = State.MinFreeBytes + Math.Max(headroom, ChecksAhead * (previousBytes - available ?? 0));
            if (available < wanted && State.Deletions.RunDue(long.MaxValue) > 0)
            {
                available = State.FileSystem.AvailableBytes(State.Path);
            }

            previousBytes = available;
            missing = wanted - available;
        });
        return missing;
    }

    /// <summary>Forgets the last measurement, before a time without any.</summary>
    public void Reset() => previousBytes = null;
}
