using System.Diagnostics;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>
/// Syncs the logs of one directory. Requests that arrive while a log is being synced share its next sync. Different logs are synced
/// concurrently, which a journaling file system combines into one commit. Threads start on demand.
/// </summary>
internal sealed class FlushQueue(int maxThreads) : IDisposable
{
    private readonly object gate = new();
    private readonly Queue<IFlushable> queue = new();
    private readonly Dictionary<IFlushable, List<IFlushListener>> waiting = [];

    /// <summary>The logs that are being synced, with the timestamp of the sync's start.</summary>
    private readonly Dictionary<IFlushable, (long StartedAt, bool IsAwaited)> busy = [];
    private readonly List<Thread> threads = [];
    private bool isStopping;

    /// <summary>Gets the number of logs that wait for a sync.</summary>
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

    /// <summary>Gets the age of the oldest running sync that has a listener.</summary>
    public TimeSpan LongestWait
    {
        get
        {
            lock (gate)
            {
                var now = Stopwatch.GetTimestamp();
                var oldest = now;
                foreach (var (startedAt, isAwaited) in busy.Values)
                {
                    oldest = isAwaited ? Math.Min(oldest, startedAt) : oldest;
                }

                return Stopwatch.GetElapsedTime(oldest, now);
            }
        }
    }

    /// <summary>Requests a sync of everything that is in the log now. A listener is called once for each sync. Thread-safe.</summary>
    /// <param name="listener">Null for a background flush.</param>
    public void Request(IFlushable log, IFlushListener? listener)
    {
        lock (gate)
        {
            if (!waiting.TryGetValue(log, out var listeners))
            {
                waiting[log] = listeners = [];
                if (!busy.ContainsKey(log))
                {
                    Enqueue(log);
                }
            }

            if (listener is not null && !listeners.Contains(listener))
            {
                listeners.Add(listener);
            }
        }
    }

    /// <summary>Waits for the running syncs and drops the queued requests.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            isStopping = true;
            Monitor.PulseAll(gate);
        }

        threads.ForEach(static thread => thread.Join());
    }

    private void Enqueue(IFlushable log)
    {
        queue.Enqueue(log);
        Monitor.Pulse(gate);
        if (!isStopping && threads.Count < Math.Min(maxThreads, busy.Count + queue.Count))
        {
            threads.Add(new Thread(Run) { IsBackground = true, Name = $"log-flush-{threads.Count}" });
            threads[^1].UnsafeStart();
        }
    }

    private void Run()
    {
        while (Take() is var (log, listeners))
        {
            Exception? error = null;
            try
            {
                log.Flush();
            }
            catch (IOException e)
            {
                error = e;
            }

            foreach (var listener in listeners)
            {
                if (error is null)
                {
                    listener.OnFlushed(log);
                }
                else
                {
                    listener.OnFlushFailed(log, error);
                }
            }

            Done(log);
        }
    }

    private (IFlushable Log, List<IFlushListener> Listeners)? Take()
    {
        lock (gate)
        {
            while (!isStopping)
            {
                if (queue.TryDequeue(out var log))
                {
                    waiting.Remove(log, out var listeners);
                    busy.Add(log, (Stopwatch.GetTimestamp(), listeners!.Count > 0));
                    return (log, listeners);
                }

                Monitor.Wait(gate);
            }

            return null;
        }
    }

    private void Done(IFlushable log)
    {
        lock (gate)
        {
            busy.Remove(log);
            if (waiting.ContainsKey(log))
            {
                Enqueue(log);
            }
        }
    }
}
