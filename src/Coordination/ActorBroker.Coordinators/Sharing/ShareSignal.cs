namespace ActorBroker.Coordinators.Sharing;

/// <summary>Wakes a fetch that waits for records of share partitions. Any thread.</summary>
public sealed class ShareSignal : IDisposable
{
    private readonly SemaphoreSlim changes = new(0);
    private volatile bool isOver;

    /// <summary>The fetch has ended: nobody need wake it any more.</summary>
    public bool IsOver => isOver;

    public void Set()
    {
        if (!isOver && changes.CurrentCount == 0)
        {
            changes.Release();
        }
    }

    /// <summary>Waits for a <see cref="Set"/> since the last wait.</summary>
    /// <returns>False when the time was over first.</returns>
    public Task<bool> WaitAsync(TimeSpan timeout) => changes.WaitAsync(timeout > TimeSpan.Zero ? timeout : TimeSpan.Zero);

    /// <summary>Ends it; who still sets it does no harm.</summary>
    public void Dispose() => isOver = true;
}
