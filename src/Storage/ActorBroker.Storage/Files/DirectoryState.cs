using ActorBroker.Model;
using ActorBroker.Model.Metrics;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Files;

/// <summary>What the logs of one log directory share: its file system and handles, its deferred deletions, and whether it still works.
/// After an I/O error a directory is offline: it is never written again until restart.</summary>
public sealed class DirectoryState(string path, FileHandleCache handles, Func<long> clockMs)
{
    private Exception? failure;
    private bool isFull;
    private bool isCordoned;

    /// <summary>Called once, on the thread that met the error.</summary>
    public event Action<DirectoryState, Exception>? WentOffline;

    public string Path => path;

    /// <summary>The id that meta.properties gives the directory; zero before it is known.</summary>
    public TopicId Id { get; internal set; }

    public FileHandleCache Handles => handles;

    public IFileSystem FileSystem => handles.FileSystem;

    public DeferredDeletions Deletions { get; } = new();

    /// <summary>How much room there is, and for how long.</summary>
    public FreeSpace Space { get; } = new();

    /// <summary>How long it takes to make a log durable.</summary>
    internal Durations FlushTimes { get; init; } = new();

    /// <summary>Gets the node's allowance for the producers that its logs remember; null for no limit.</summary>
    internal ProducerMemory? ProducerMemory { get; init; }

    /// <summary>Gets the space that the directory owns; null if it has no reserve.</summary>
    internal SpaceReserve? Reserve { get; init; }

    /// <summary>Gets or sets the probe that measures the disk; null on a node without a <see cref="DiskMonitor"/>.</summary>
    internal SyncProbe? Probe { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public bool IsOffline => Volatile.Read(ref failure) is not null;

    /// <summary>Whether there is too little room left: appends are refused, everything else goes on.</summary>
    public bool IsFull => Volatile.Read(ref isFull);

    /// <summary>Whether the directory gets no new logs while there is another one (KIP-1066).</summary>
    public bool IsCordoned
    {
        get => Volatile.Read(ref isCordoned);
        set
        {
            if (Interlocked.Exchange(ref isCordoned, value) != value)
            {
                RoomChanged?.Invoke();
            }
        }
    }

    /// <summary><see cref="IsFull"/> or <see cref="IsCordoned"/> changed; raised on the thread that saw it.</summary>
    public event Action? RoomChanged;

    /// <summary>The reserve: <see cref="IsFull"/> when less is free. 0 before the first look, or for none.</summary>
    public long MinFreeBytes { get; private set; }

    /// <summary>The error that took the directory offline.</summary>
    public Exception? Failure => Volatile.Read(ref failure);

    internal PendingScans Scans { get; } = new();

    /// <summary>Asks for a flush of a log in the background; null where nobody flushes (tests).</summary>
    internal Action<IFlushable>? RequestFlush { get; set; }

    /// <summary>Gets whether deletions must free their space immediately.</summary>
    internal bool NeedsSpace => IsFull || Space.AvailableBytes == 0;

    /// <summary>Sees to it that nothing of a log is replayed from the commit log; null where there is none (tests).</summary>
    internal Action<PartitionDirectory>? ForgetCommits { get; set; }

    /// <summary>Writes the recovery points of the directory's logs to disk; null where nobody keeps them (tests).</summary>
    internal Action? CheckpointRecoveryPoints { get; set; }

    /// <summary>Milliseconds since 1970.</summary>
    internal long WallClockMs => clockMs();

    /// <summary>Looks how much room there is. Returns whether <see cref="IsFull"/> changed. Throws <see cref="IOException"/>.</summary>
    /// <param name="minFreeBytes">Full below this; no longer full from a tenth more on, so that the state does not flap.</param>
    public bool RefreshSpace(long minFreeBytes, out long availableBytes)
    {
        MinFreeBytes = minFreeBytes;
        availableBytes = FileSystem.AvailableBytes(Path);
        Space.Note(availableBytes, clockMs());
        var isFull = availableBytes - (IsFull ? minFreeBytes / 10 : 0) < minFreeBytes - (Reserve?.HeldBytes ?? 0);
        if (isFull == IsFull)
        {
            return false;
        }

        Volatile.Write(ref this.isFull, isFull);
        RoomChanged?.Invoke();
        return true;
    }

    /// <summary>Runs an action on files. A full disk is passed on as it is; any other I/O error takes the directory offline
    /// (<see cref="DirectoryOfflineException"/>).</summary>
    internal void Guard(Action action)
    {
        if (IsOffline)
        {
            throw new DirectoryOfflineException(Path, Failure);
        }

        try
        {
            action();
        }
        catch (IOException e) when (e is not DiskFullException and not DirectoryOfflineException)
        {
            MarkOffline(e);
            throw new DirectoryOfflineException(Path, e);
        }
    }

    /// <summary>Takes the directory offline; only the first call says so.</summary>
    public void MarkOffline(Exception error)
    {
        if (Interlocked.CompareExchange(ref failure, error, null) is null)
        {
            WentOffline?.Invoke(this, error);
        }
    }
}

/// <summary>The log directory went offline after an I/O error; the log that is asked can do nothing more.</summary>
public sealed class DirectoryOfflineException(string path, Exception? cause)
    : IOException($"log directory {path} is offline: {cause?.Message}", cause)
{
    public string Path => path;
}

/// <summary>Files and directories that were renamed for deletion and are removed after file.delete.delay.ms, so that readers that still
/// know them can end. Run from the node's one storage timer.</summary>
public sealed class DeferredDeletions
{
    private readonly Lock gate = new();
    private readonly PriorityQueue<Action, long> due = new();

    public int Count
    {
        get
        {
            lock (gate)
            {
                return due.Count;
            }
        }
    }

    internal void Add(long dueMs, Action remove)
    {
        lock (gate)
        {
            due.Enqueue(remove, dueMs);
        }
    }

    /// <summary>Removes what is due. Returns how many removals ran. An <see cref="IOException"/> of a removal is for the caller.</summary>
    public int RunDue(long nowMs)
    {
        for (var count = 0; ; count++)
        {
            Action? remove;
            lock (gate)
            {
                if (!due.TryPeek(out remove, out var dueMs) || dueMs > nowMs)
                {
                    return count;
                }

                due.Dequeue();
            }
            remove();
        }
    }
}
