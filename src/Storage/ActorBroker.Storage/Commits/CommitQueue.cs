using System.Diagnostics;
using System.Runtime.InteropServices;
using ActorBroker.Model;
using ActorBroker.Platform;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>
/// The group commit of one log directory: logs that ask while a commit runs are committed together by the next one. Its thread starts with the first
/// request. Logs that are not for the commit log are handed to the pool.
/// </summary>
internal sealed class CommitQueue(CommitLog commits, FlushPool pool) : IDisposable, IThreadPoolWorkItem
{
    private readonly object gate = new();
    private readonly List<ICommittable> logs = [];
    private readonly HashSet<ICommittable> left = [];
    private Dictionary<ICommittable, IFlushListener> waiting = [];
    private Dictionary<ICommittable, IFlushListener> taken = [];
    private Thread? thread;
    private long commitStartedAt;
    private bool isIdle;
    private bool stopping;

    /// <summary>Logs that wait for a commit.</summary>
    public int Length
    {
        get
        {
            lock (gate)
            {
                return waiting.Count;
            }
        }
    }

    /// <summary>Returns the age of the oldest running commit or flush that an acknowledgement waits for.</summary>
    /// <param name="directory">The directory of this queue.</param>
    public TimeSpan LongestWaitIn(DirectoryState directory)
    {
        var commit = Volatile.Read(ref commitStartedAt) is not 0 and var start ? Stopwatch.GetElapsedTime(start) : TimeSpan.Zero;
        var flush = pool.QueueOf(directory).LongestWait;
        return commit > flush ? commit : flush;
    }

    /// <summary>Asks that everything that is in the log now survive a power failure. Any thread.</summary>
    /// <param name="listener">The same for all requests of a log that wait together.</param>
    public void Request(ICommittable log, IFlushListener listener)
    {
        if (!commits.Takes(log.FindTail()))
        {
            pool.RequestFlush(log, listener);
            return;
        }

        lock (gate)
        {
            waiting[log] = listener;
            if (thread is null)
            {
                thread = new Thread(Run) { IsBackground = true, Name = "log-commit" };
                thread.UnsafeStart();
            }

            if (isIdle && !IoBatch.TryDefer(this))
            {
                Wake();
            }
        }
    }

    /// <summary>Ends the thread after the commit that runs; requests that still wait are dropped.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            stopping = true;
            Monitor.Pulse(gate);
        }

        thread?.Join();
    }

    /// <summary>Starts one commit for all logs that were written during an <see cref="IoBatch"/>.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        lock (gate)
        {
            if (isIdle && waiting.Count > 0)
            {
                Wake();
            }
        }
    }

    private void Wake()
    {
        isIdle = false;
        Monitor.Pulse(gate);
    }

    private void Run()
    {
        while (TryTake())
        {
            logs.AddRange(taken.Keys);
            for (var rest = CollectionsMarshal.AsSpan(logs); !rest.IsEmpty;)
            {
                Volatile.Write(ref commitStartedAt, Stopwatch.GetTimestamp());
                rest = rest[Commit(rest)..];
                commits.BeginWriteBack();
                Volatile.Write(ref commitStartedAt, 0);
            }

            logs.Clear();
            taken.Clear();
        }
    }

    private bool TryTake()
    {
        lock (gate)
        {
            while (waiting.Count == 0 && !stopping)
            {
                isIdle = true;
                Monitor.Wait(gate);
            }

            (waiting, taken) = (taken, waiting);
            return !stopping;
        }
    }

    /// <returns>How many of the logs are seen to.</returns>
    private int Commit(ReadOnlySpan<ICommittable> rest)
    {
        int count;
        try
        {
            left.Clear();
            count = commits.Commit(rest, left);
        }
        catch (IOException e)
        {
            foreach (var log in rest)
            {
                taken[log].OnFlushFailed(log, e);
            }

            return rest.Length;
        }

        using var acknowledgements = IoBatch.Begin();
        foreach (var log in rest[..count])
        {
            if (left.Contains(log))
            {
                pool.RequestFlush(log, taken[log]);
            }
            else
            {
                taken[log].OnFlushed(log);
            }
        }

        return count;
    }
}
