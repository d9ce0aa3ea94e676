namespace ActorBroker.Storage.Files;

/// <summary>
/// Overwrites and syncs one block in a log directory, ten times a second while the directory is being written to or is slow.
/// The size is constant, so the duration depends on the device and not on the load's unsynced bytes. Thread-safe.
/// </summary>
/// <param name="suspectLatency">The duration from which probing continues without further writes.</param>
internal sealed class SyncProbe(DirectoryState directory, TimeProvider time, TimeSpan suspectLatency) : IDisposable
{
    private const string FileName = ".actorbroker_probe";
    private const int BlockBytes = 4096;
    private const long NotRunning = long.MinValue;

    /// <summary>A demoted broker receives no writes, so only these probes show whether its recovery lasts.</summary>
    private const int ProbesAfterSuspicion = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly object gate = new();
    private readonly ManualResetEventSlim stopped = new();
    private Thread? thread;
    private volatile bool isRequested;
    private bool isStopping;
    private long startedAt = NotRunning;
    private long settledTicks;

    /// <summary>
    /// Gets the shorter of the last two probes, which hides a single outlier, or the running probe's age if that is
    /// longer.
    /// </summary>
    public TimeSpan Latency
    {
        get
        {
            var running = Volatile.Read(ref startedAt) is not NotRunning and var start ? time.GetElapsedTime(start) : TimeSpan.Zero;
            return new TimeSpan(Math.Max(running.Ticks, Volatile.Read(ref settledTicks)));
        }
    }

    /// <summary>Requests a probe because the directory is being written to. All but ten calls a second only read a flag.</summary>
    public void Request()
    {
        if (isRequested)
        {
            return;
        }

        lock (gate)
        {
            isRequested = true;
            if (thread is null && !isStopping)
            {
                thread = new Thread(Run) { IsBackground = true, Name = "log-probe" };
                thread.UnsafeStart();
            }

            Monitor.Pulse(gate);
        }
    }

    /// <summary>Returns immediately. The thread exits when its current probe returns.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            isStopping = true;
            Monitor.Pulse(gate);
        }

        stopped.Set();
    }

    /// <summary>Stops the probe, and waits until it has closed its file unless the disk hangs.</summary>
    public void Close()
    {
        Dispose();
        thread?.Join(CloseTimeout);
    }

    private void Run()
    {
        var block = new byte[BlockBytes];
        var (previous, remaining) = (TimeSpan.Zero, 0);
        IFile? file = null;
        while (TryTakeRequest(waits: remaining == 0))
        {
            var start = time.GetTimestamp();
            Volatile.Write(ref startedAt, start);
            Probe(ref file, block);
            var duration = time.GetElapsedTime(start);
            Volatile.Write(ref settledTicks, Math.Min(previous.Ticks, duration.Ticks));
            Volatile.Write(ref startedAt, NotRunning);
            (previous, remaining) = (duration, duration >= suspectLatency ? ProbesAfterSuspicion : Math.Max(0, remaining - 1));
            if (duration < Interval)
            {
                stopped.Wait(Interval - duration);
            }
        }

        file?.Dispose();
    }

    private bool TryTakeRequest(bool waits)
    {
        lock (gate)
        {
            while (waits && !isRequested && !isStopping)
            {
                Monitor.Wait(gate);
            }

            // The flag stays set after the last probe, so that later requests take no lock.
            isRequested = isStopping || directory.IsOffline;
            return !isRequested;
        }
    }

    private void Probe(ref IFile? file, byte[] block)
    {
        try
        {
            try
            {
                file ??= CreateFile();

                // Some file systems and devices skip a block that is all zeros or unchanged.
                Random.Shared.NextBytes(block);
                file.Write(block, 0);
                file.Sync();
            }
            catch (DiskFullException)
            {
                directory.FileSystem.SyncDirectory(directory.Path);
            }
        }
        catch (IOException)
        {
            // Only the duration matters here. A failing device takes the directory offline at the next write to a log.
        }
    }

    /// <summary>Creates a file without a name, which neither a crash nor a copy of the directory leaves behind.</summary>
    private IFile CreateFile()
    {
        var path = Path.Combine(directory.Path, FileName);
        var file = directory.FileSystem.Open(path, FileOpenMode.OpenOrCreate);
        try
        {
            directory.FileSystem.DeleteFile(path);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
