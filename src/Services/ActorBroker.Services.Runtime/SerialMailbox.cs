namespace ActorBroker.Services.Runtime;

/// <summary>Runs the work of one actor or connection, an item at a time, so that it needs no locks. This class is thread-safe.</summary>
/// <remarks>A turn consists of the items that were waiting together. Its owner batches their effects at the end of the turn.</remarks>
internal abstract class SerialMailbox : SynchronizationContext
{
    /// <summary>Gets or sets whether an <c>await</c> without <c>ConfigureAwait(false)</c> continues in the mailbox.</summary>
    public bool ResumesAwaits { get; set; }

    /// <summary>Queues an item, or only a turn if it is null.</summary>
    public abstract void Post(Action? item = null);

    public override void Post(SendOrPostCallback d, object? state) => Post(() => d(state));

    /// <summary>Queues an item, and may run it on the calling thread if the mailbox is idle. The caller must not hold a lock.</summary>
    public virtual void Dispatch(Action item) => Post(item);

    /// <summary>Stops the mailbox after the items that are waiting. Later ones may be dropped.</summary>
    public virtual void Stop()
    {
    }
}
