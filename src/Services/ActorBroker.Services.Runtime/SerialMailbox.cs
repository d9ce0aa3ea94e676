namespace ActorBroker.Services.Runtime;

/// <summary>Runs work one item at a time, on the thread pool.</summary>
/// <remarks>An <c>await</c> without <c>ConfigureAwait(false)</c> continues in the mailbox, so its owner needs no locks.</remarks>
/// <param name="endTurn">Runs after the items that were waiting together, so that their effects are batched.</param>
/// <param name="fail">Gets the exception of an item or of the turn's end.</param>
internal sealed class SerialMailbox(Action endTurn, Action<Exception> fail) : SynchronizationContext, IThreadPoolWorkItem
{
    private readonly Lock gate = new();
    private List<Action> waiting = [];
    private List<Action> running = [];
    private bool isScheduled;
    private bool isWanted;

    /// <summary>Queues an item, or only a turn if it is null. Any thread may call it.</summary>
    public void Post(Action? item = null)
    {
        if (Add(item))
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    public override void Post(SendOrPostCallback d, object? state) => Post(() => d(state));

    /// <summary>Runs an item on the calling thread if the mailbox is idle, and queues it otherwise.</summary>
    public void Dispatch(Action item)
    {
        if (Add(item))
        {
            Execute();
        }
    }

    public void Execute()
    {
        lock (gate)
        {
            (running, waiting, isWanted) = (waiting, running, false);
        }

        var outer = Current;
        SetSynchronizationContext(this);
        foreach (var item in running)
        {
            Run(item);
        }

        running.Clear();
        Run(endTurn);
        SetSynchronizationContext(outer);
        lock (gate)
        {
            if (!(isScheduled = isWanted))
            {
                return;
            }
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <returns>Whether the caller must start a turn.</returns>
    private bool Add(Action? item)
    {
        lock (gate)
        {
            if (item is not null)
            {
                waiting.Add(item);
            }

            var wasIdle = !isScheduled;
            isScheduled = isWanted = true;
            return wasIdle;
        }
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
