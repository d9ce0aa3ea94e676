using ActorBroker.Model;
using ActorBroker.Platform;

namespace ActorBroker.Connect.Runtime;

/// <summary>
/// Adds a thread to the shared pool for each one that a task occupies. Code leaves its <see cref="TaskThreads"/> through
/// <c>ConfigureAwait(false)</c> or <c>Task.Run</c>. If it blocks there, the pool alone grows too slowly to serve the broker.
/// </summary>
internal sealed class PoolCompensation
{
    /// <summary>Parallel loops take every thread that they are offered, so there must be a limit.</summary>
    private const int MaxThreads = 32;

    private static readonly AsyncLocal<PoolCompensation?> Current = new(OnSwitch);

    private readonly Lock gate = new();
    private int occupied;
    private int added;
    private bool isClosed;

    /// <summary>Covers the rest of the calling async method, and all work that it starts.</summary>
    public void Attach() => Current.Value = this;

    /// <summary>Takes the added threads back. Those for abandoned code follow when it returns.</summary>
    public void Close()
    {
        lock (gate)
        {
            isClosed = true;
            Count(0);
        }
    }

    private static void OnSwitch(AsyncLocalValueChangedArgs<PoolCompensation?> change)
    {
        if (Thread.CurrentThread.IsThreadPoolThread)
        {
            change.PreviousValue?.Count(-1);
            change.CurrentValue?.Count(1);
        }
    }

    private void Count(int change)
    {
        lock (gate)
        {
            // A running task keeps its peak, so that the pool is not resized at every await.
            occupied += change;
            var wanted = isClosed ? Math.Min(occupied, added) : Math.Clamp(occupied, added, MaxThreads);
            if (wanted != added && ThreadPoolSize.TryChange(wanted - added))
            {
                added = wanted;
            }
        }
    }
}
