namespace ActorBroker.Services.Runtime.Connections;

/// <summary>Serializes the events of a connection that belongs to no actor, on the thread that has read its socket if possible.</summary>
/// <param name="endTurn">Runs after the items that were waiting together, so that their effects are batched.</param>
/// <param name="fail">Gets the exception of an item or of the turn's end.</param>
internal sealed class ConnectionMailbox(Action endTurn, Action<Exception> fail) : SerialMailbox, IThreadPoolWorkItem
{
    private readonly Lock gate = new();
    private List<Action> waiting = [];
    private List<Action> running = [];
    private bool isScheduled;
    private bool isWanted;

    public override void Post(Action? item = null)
    {
        if (Add(item))
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    public override void Dispatch(Action item)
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
        SetSynchronizationContext(ResumesAwaits ? this : outer);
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
