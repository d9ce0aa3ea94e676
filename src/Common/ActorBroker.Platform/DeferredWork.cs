using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Platform;

/// <summary>
/// A queue of work that one thread intends to run shortly, instead of waking another thread. If that thread blocks, for example on
/// a hung disk, the thread pool takes the work over.
/// </summary>
internal sealed class DeferredWork(int maxItems)
{
    private const int TakeoverMs = 250;

    private readonly Lock gate = new();
    private readonly Queue<IThreadPoolWorkItem> items = new();
    private long nonEmptySinceMs;
    private Watchdog? watchdog;

    public bool Contains(IThreadPoolWorkItem item)
    {
        lock (gate)
        {
            return items.Contains(item);
        }
    }

    /// <returns>False if the queue is full. The caller is then responsible for the item.</returns>
    public bool TryAdd(IThreadPoolWorkItem item)
    {
        lock (gate)
        {
            if (items.Count >= maxItems)
            {
                return false;
            }

            nonEmptySinceMs = items.Count == 0 ? Environment.TickCount64 : nonEmptySinceMs;
            items.Enqueue(item);
            watchdog ??= new(CheckOverdue);
            watchdog.Arm();
            return true;
        }
    }

    public bool TryTake([NotNullWhen(true)] out IThreadPoolWorkItem? item)
    {
        lock (gate)
        {
            return items.TryDequeue(out item);
        }
    }

    public void MoveToThreadPool()
    {
        while (TryTake(out var item))
        {
            ThreadPool.UnsafeQueueUserWorkItem(item, preferLocal: false);
        }
    }

    private bool CheckOverdue()
    {
        lock (gate)
        {
            if (Environment.TickCount64 - nonEmptySinceMs >= TakeoverMs)
            {
                MoveToThreadPool();
            }

            return items.Count > 0;
        }
    }
}
