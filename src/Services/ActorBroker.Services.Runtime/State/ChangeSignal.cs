namespace ActorBroker.Services.Runtime.State;

/// <summary>Wakes all waiters. Read <see cref="Next"/> before the state that it guards. This class is thread-safe.</summary>
internal sealed class ChangeSignal
{
    private TaskCompletionSource next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Next => Volatile.Read(ref next).Task;

    public void Raise() => Interlocked.Exchange(ref next, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    public async Task UntilAsync(Func<bool> condition, CancellationToken cancellation)
    {
        for (var raised = Next; !condition(); raised = Next)
        {
            await raised.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }
}
