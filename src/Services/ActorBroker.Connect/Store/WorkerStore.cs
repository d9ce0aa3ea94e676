using ActorBroker.Connect.State;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Connect.Store;

/// <summary>Stores the configurations and statuses of connectors. Implementations are thread-safe.</summary>
internal abstract class WorkerStore(StatusBoard statuses)
{
    private volatile ConfigState state = new();

    /// <summary>Gets the latest state that this worker has read.</summary>
    public ConfigState State => state;

    public StatusBoard Statuses => statuses;

    public ChangeSignal Changed { get; } = new();

    /// <summary>Gets whether this worker may run the connectors in <see cref="State"/>.</summary>
    public virtual bool IsActive => true;

    /// <summary>Gets the position that was reached at startup. Requests before it are history.</summary>
    public long StartPosition { get; protected set; }

    public virtual string? Problem => null;

    /// <summary>Gets the leases of this worker's tasks; null if there can be no other worker.</summary>
    public TaskLeases? Leases { get; protected init; }

    /// <summary>Returns a state with every change that was acknowledged before the call.</summary>
    public abstract Task<ConfigState> ReadAsync(CancellationToken cancellation);

    /// <summary>Stores the records that a function derives from the latest state, if that state is still the latest.</summary>
    /// <param name="decide">Called again after a concurrent change.</param>
    public abstract Task WriteAsync(Func<ConfigState, ConfigRecord[]> decide, CancellationToken cancellation);

    protected void Publish(ConfigState next)
    {
        state = next;
        Changed.Raise();
    }
}

/// <summary>The store of a standalone worker.</summary>
internal sealed class MemoryWorkerStore(string workerId) : WorkerStore(new StatusBoard(workerId, isShared: false))
{
    private readonly Lock gate = new();

    public override Task<ConfigState> ReadAsync(CancellationToken cancellation) => Task.FromResult(State);

    public override Task WriteAsync(Func<ConfigState, ConfigRecord[]> decide, CancellationToken cancellation)
    {
        lock (gate)
        {
            Publish(decide(State).Aggregate(State, static (state, record) => state.Apply(record, state.Position)));
            return Task.CompletedTask;
        }
    }
}
