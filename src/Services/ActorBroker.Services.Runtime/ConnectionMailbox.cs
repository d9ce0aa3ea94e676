using ActorBroker.Platform;

namespace ActorBroker.Services.Runtime;

/// <summary>Serializes the events of connections that are not an actor, on the thread that has read its socket if possible.</summary>
/// <param name="endTurn">Runs after the items that were waiting together, so that their effects are batched.</param>
/// <param name="fail">Gets the exception of an item or of the turn's end.</param>
internal sealed class ConnectionMailbox(Action endTurn, Action<Exception> fail) : SerialMailbox, IThreadPoolWorkItem
{
    private readonly CountedLock gate = new();
    private List<Action> waiting = [];
    private List<Action> running = [];
    private bool isScheduled;
    private bool isWanted;

    /// <summary>Gets the actor that runs each turn as one of its messages; null for the sender's chain or the thread pool.</summary>
    public SerialMailbox? Host { get; init; }

    public override void Post(Action? item = null)
    {
        if (Add(item))
        {
            Schedule();
        }
    }

    public override void Dispatch(Action item)
    {
        if (!Add(item))
        {
            return;
        }

        if (Host is null)
        {
            Execute();
        }
        else
        {
            Host.Dispatch(Execute);
        }
    }

    public void Execute()
    {
        using var chain = WorkChain.Services.Begin();
        using (gate.Enter())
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
        using (gate.Enter())
        {
            if (!(isScheduled = isWanted))
            {
                return;
            }
        }

        Schedule();
    }

    private void Schedule()
    {
        if (Host is null)
        {
            WorkChain.Services.Schedule(this);
        }
        else
        {
            Host.Post(Execute);
        }
    }

    /// <returns>Whether the caller must start a turn.</returns>
    private bool Add(Action? item)
    {
        using (gate.Enter())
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
