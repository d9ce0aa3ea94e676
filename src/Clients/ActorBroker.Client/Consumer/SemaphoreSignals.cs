namespace ActorBroker.Client;

internal static class SemaphoreSignals
{
    /// <summary>Lets one go on that waits for it, now or later. Several signals before that count as one.</summary>
    public static void Signal(this SemaphoreSlim semaphore)
    {
        try
        {
            if (semaphore.CurrentCount == 0)
            {
                semaphore.Release();
            }
        }
        catch (Exception problem) when (problem is SemaphoreFullException or ObjectDisposedException)
        {
            // It was signalled already, or nobody waits any more.
        }
    }
}
