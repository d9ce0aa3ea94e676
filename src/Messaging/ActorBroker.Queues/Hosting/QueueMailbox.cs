namespace ActorBroker.Queues.Hosting;

/// <summary>Runs a queue's work one item at a time on the thread pool. It has no thread, and no timer until one is needed.</summary>
/// <param name="endTurn">Runs after the items that were waiting together, so that their effects are batched.</param>
/// <param name="fail">Gets the exception of an item or of the turn's end.</param>
internal sealed class QueueMailbox(TimeProvider time, Action endTurn, Action<Exception> fail) : IThreadPoolWorkItem, IDisposable
{
    private const long MaxSleepMs = 86_400_000;

    private readonly Lock gate = new();
    private List<Action>? items;
    private bool isScheduled;
    private bool isWanted;
    private ITimer? timer;
    private long alarmMs = long.MaxValue;

    /// <summary>Queues an item, or only a turn if it is null. Any thread may call it.</summary>
    public void Post(Action? item = null)
    {
        lock (gate)
        {
            if (item is not null)
            {
                (items ??= []).Add(item);
            }

            isWanted = true;
            if (isScheduled)
            {
                return;
            }

            isScheduled = true;
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Runs a turn at a time at the latest. A turn that needs a later one must ask again.</summary>
    public void WakeAt(long atMs, long nowMs)
    {
        if (atMs < alarmMs)
        {
            alarmMs = atMs;
            timer ??= time.CreateTimer(_ => Post(() => alarmMs = long.MaxValue), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

            // The turn may have started before the clock was advanced.
            var delayMs = atMs - Math.Max(nowMs, time.GetUtcNow().ToUnixTimeMilliseconds());
            timer.Change(TimeSpan.FromMilliseconds(Math.Clamp(delayMs, 1, MaxSleepMs)), Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose() => timer?.Dispose();

    void IThreadPoolWorkItem.Execute()
    {
        List<Action>? taken;
        lock (gate)
        {
            (taken, items, isWanted) = (items, null, false);
        }

        taken?.ForEach(Run);
        Run(endTurn);
        lock (gate)
        {
            if (!(isScheduled = isWanted))
            {
                return;
            }
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void Run(Action item)
    {
        try
        {
            item();
        }
        catch (Exception error)
        {
            fail(error);
        }
    }
}
