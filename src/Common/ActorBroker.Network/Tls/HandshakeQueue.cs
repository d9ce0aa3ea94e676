using System.Runtime.CompilerServices;

namespace ActorBroker.Network.Tls;

/// <summary>
/// The TLS handshakes that wait for a slot of one semaphore. The newest goes first, and abandoned ones are skipped. In arrival order,
/// an overloaded node would serve every client just after its timeout, and their retries would keep it overloaded. Thread-safe.
/// </summary>
internal sealed class HandshakeQueue
{
    private static readonly ConditionalWeakTable<SemaphoreSlim, HandshakeQueue> BySemaphore = [];

    private readonly Lock gate = new();
    private readonly LinkedList<Waiter> waiting = [];
    private readonly SemaphoreSlim slots;
    private int requestedSlots;

    private HandshakeQueue(SemaphoreSlim slots) => this.slots = slots;

    public int Count
    {
        get
        {
            lock (gate)
            {
                return waiting.Count;
            }
        }
    }

    public static HandshakeQueue Of(SemaphoreSlim slots) => BySemaphore.GetValue(slots, static created => new HandshakeQueue(created));

    /// <summary>Returns true with a slot, which the caller releases to the semaphore, or false if the handshake was abandoned.</summary>
    /// <param name="isAbandoned">Must not block or throw.</param>
    public Task<bool> WaitAsync(Func<bool> isAbandoned)
    {
        if (slots.Wait(0))
        {
            return Task.FromResult(true);
        }

        var waiter = new Waiter(isAbandoned);
        lock (gate)
        {
            waiting.AddLast(waiter);
            if (requestedSlots >= waiting.Count)
            {
                return waiter.Task;
            }

            requestedSlots++;
        }

        _ = GrantAsync();
        return waiter.Task;
    }

    /// <summary>The handshake continues on this thread, so that its slot does not wait in the thread pool's queue again.</summary>
    private async Task GrantAsync()
    {
        await slots.WaitAsync().ConfigureAwait(false);
        List<Waiter> abandoned = [];
        if (TakeNewest(abandoned) is { } newest)
        {
            newest.SetResult(true);
        }
        else
        {
            slots.Release();
        }

        foreach (var waiter in abandoned)
        {
            waiter.SetResult(false);
        }
    }

    private Waiter? TakeNewest(List<Waiter> abandoned)
    {
        lock (gate)
        {
            requestedSlots--;

            // During a lasting overload, the oldest handshakes never reach the front.
            while (waiting.First?.Value is { } oldest && oldest.IsAbandoned())
            {
                waiting.RemoveFirst();
                abandoned.Add(oldest);
            }

            while (waiting.Last?.Value is { } newest)
            {
                waiting.RemoveLast();
                if (!newest.IsAbandoned())
                {
                    return newest;
                }

                abandoned.Add(newest);
            }

            return null;
        }
    }

    private sealed class Waiter(Func<bool> isAbandoned) : TaskCompletionSource<bool>
    {
        public bool IsAbandoned() => isAbandoned();
    }
}
