using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Connect.Runtime;

/// <summary>An asynchronous lock between the loops of one task.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore's wait handle is never used.")]
internal sealed class TaskGate
{
    private readonly SemaphoreSlim semaphore = new(1);

    public async ValueTask<GateScope> EnterAsync(CancellationToken cancellation)
    {
        await semaphore.WaitAsync(cancellation);
        return new GateScope(semaphore);
    }

    internal readonly struct GateScope(SemaphoreSlim semaphore) : IDisposable
    {
        public void Dispose() => semaphore.Release();
    }
}
