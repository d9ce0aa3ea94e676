using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>Syncs the files of logs off their writers' threads. Requests for a log that arrive while it is being synced are answered together by its next sync;
/// different logs are synced side by side, which a journaling file system makes one commit of. Threads start with the first request.</summary>
internal sealed class FlushPool(int threads) : IDisposable
{
    private readonly Lock startGate = new();
    private readonly object gate = new();
    private readonly Queue<IFlushable> queue = new();
    private readonly Dictionary<IFlushable, List<IFlushListener>> waiting = [];
    private readonly HashSet<IFlushable> busy = [];
    private Thread[]? running;
    private bool stopping;

    /// <summary>Logs that wait for a sync, for metrics.</summary>
    public int QueueLength
    {
        get
        {
            lock (gate)
            {
                return waiting.Count;
            }
        }
    }

    /// <summary>Asks for a sync of everything that is in the log now. Any thread; the writer calls it after its append. A listener that waits for the
    /// same sync already is called once.</summary>
    /// <param name="listener">Null when nobody needs to hear of it (interval flush).</param>
    public void RequestFlush(IFlushable log, IFlushListener? listener)
    {
        if (running is null)
        {
            Start();
        }

        lock (gate)
        {
            if (!waiting.TryGetValue(log, out var listeners))
            {
                waiting[log] = listeners = [];
                if (!busy.Contains(log))
                {
                    queue.Enqueue(log);
                    Monitor.Pulse(gate);
                }
            }
            if (listener is not null && !listeners.Contains(listener))
            {
                listeners.Add(listener);
            }
        }
    }

    /// <summary>Ends the threads after the syncs that run; requests that still wait are dropped.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            stopping = true;
            Monitor.PulseAll(gate);
        }
        foreach (var thread in running ?? [])
        {
            thread.Join();
        }
    }

    private void Start()
    {
        lock (startGate)
        {
            if (running is not null)
            {
                return;
            }

            var started = new Thread[threads];
            for (var i = 0; i < threads; i++)
            {
                started[i] = new Thread(Run) { IsBackground = true, Name = $"log-flush-{i}" };
                started[i].Start();
            }
            running = started;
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
            while (!stopping)
            {
                if (queue.TryDequeue(out var log))
                {
                    waiting.Remove(log, out var listeners);
                    busy.Add(log);
                    return (log, listeners!);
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
            if (!waiting.ContainsKey(log))
            {
                return;
            }

            queue.Enqueue(log);
            Monitor.Pulse(gate);
        }
    }
}
