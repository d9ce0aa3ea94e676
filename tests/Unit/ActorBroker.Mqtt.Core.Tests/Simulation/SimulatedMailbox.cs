using ActorBroker.Services.Runtime;

namespace ActorBroker.Mqtt.Simulation;

/// <summary>An exception that the simulation has caused. Any other fails the run.</summary>
internal sealed class InjectedFaultException() : Exception("an injected fault");

/// <summary>An actor whose turns the seed schedules. It pauses and dies with its node, and can also fall behind the others.</summary>
internal sealed class SimulatedMailbox(SimulatedTime time, SimulatedNode node, Action endTurn, Action<Exception> fail) : SerialMailbox
{
    private List<Action> items = [];
    private bool isScheduled;

    public long StalledUntilMs { get; set; }

    /// <summary>Gets the number of faults that were injected into the actor itself.</summary>
    public int Crashes { get; private set; }

    public void Crash() => Post(() =>
    {
        Crashes++;
        throw new InjectedFaultException();
    });

    public override void Post(Action? item = null)
    {
        items.Add(item ?? (static () => { }));
        if (!isScheduled && !node.IsDead)
        {
            isScheduled = true;
            time.After(Math.Max(time.Chance(0.2) ? 1 : 0, Math.Max(StalledUntilMs, node.PausedUntilMs) - time.Ms), RunTurn);
        }
    }

    private void RunTurn()
    {
        if (node.IsDead)
        {
            return;
        }

        var taken = items;
        var outer = Current;
        items = [];
        isScheduled = false;
        SetSynchronizationContext(ResumesAwaits ? this : null);
        try
        {
            taken.ForEach(Run);
            Run(endTurn);
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }

    private void Run(Action item)
    {
        try
        {
            item();
        }
        catch (InjectedFaultException error)
        {
            fail(error);
        }
    }
}
