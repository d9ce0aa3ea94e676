using ActorBroker.Model.Options;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage;

/// <summary>Measures how long the disks of a broker take to sync. See docs/decisions/0037-measure-the-disk-with-a-probe.md.</summary>
internal sealed class DiskMonitor : IDisposable
{
    /// <summary>
    /// The part of a stuck commit's or flush's age that is not reported. Its duration depends on its size, so it matters only if
    /// a single file hangs while the probe still succeeds.
    /// </summary>
    private static readonly TimeSpan StuckSyncGrace = TimeSpan.FromSeconds(2);

    private readonly (LogDirectory Directory, SyncProbe Probe)[] directories;

    public DiskMonitor(LogManager logs, TimeProvider time)
        : this(logs, time, new HealthOptions().SlowSyncThresholdMs)
    {
    }

    /// <param name="slowThresholdMs">A disk whose latency is near or above this is also measured while it is idle.</param>
    public DiskMonitor(LogManager logs, TimeProvider time, int slowThresholdMs)
    {
        var suspect = slowThresholdMs > 0 ? TimeSpan.FromMilliseconds(slowThresholdMs / 2.0) : TimeSpan.FromSeconds(1);
        directories = [.. logs.Directories.Select(directory => (directory, new SyncProbe(directory.State, time, suspect)))];
        foreach (var (directory, probe) in directories)
        {
            directory.State.Probe = probe;
        }
    }

    /// <summary>Gets the sync latency of the slowest online log directory. It grows while a sync has not returned. Never blocks.</summary>
    public int SyncLatencyMs
    {
        get
        {
            var slowest = TimeSpan.Zero;
            foreach (var (directory, probe) in directories)
            {
                if (!directory.State.IsOffline)
                {
                    slowest = Max(slowest, Max(probe.Latency, directory.Commits.LongestWaitIn(directory.State) - StuckSyncGrace));
                }
            }

            return (int)Math.Min(slowest.TotalMilliseconds, int.MaxValue);
        }
    }

    /// <summary>Stops the probes without waiting for a sync that is in progress.</summary>
    public void Dispose()
    {
        foreach (var (_, probe) in directories)
        {
            probe.Dispose();
        }
    }

    private static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;
}
