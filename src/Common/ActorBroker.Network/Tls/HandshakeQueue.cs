using System.Runtime.CompilerServices;

namespace ActorBroker.Network.Tls;

/// <summary>
/// The TLS handshakes that wait for a slot of one semaphore. Those that the node has responded to go first, and then the newest.
/// Abandoned ones are skipped. In arrival order, an overloaded node would serve every client just after its timeout, and their
/// retries would keep it overloaded. Thread-safe.
/// </summary>
internal sealed class HandshakeQueue
{
    private static readonly ConditionalWeakTable<SemaphoreSlim, HandshakeQueue> BySemaphore = [];

    private readonly Lock gate = new();
    private readonly Queue<Waiter> continuing = [];
    private readonly LinkedList<Waiter> starting = [];
    private readonly SemaphoreSlim slots;
    private int requestedSlots;

    private HandshakeQueue(SemaphoreSlim slots) => this.slots = slots;

    public int Count
    {
        get
        {
            lock (gate)
            {
                return continuing.Count + starting.Count;
            }
        }
    }

    /// <param name="limit">The value of limits.tls-handshakes.</param>
    public static SemaphoreSlim CreateSlots(int limit) => new(limit > 0 ? limit : Math.Max(1, Environment.ProcessorCount / 2));

    public static HandshakeQueue Of(SemaphoreSlim slots) => BySemaphore.GetValue(slots, static created => new HandshakeQueue(created));

    /// <summary>Returns true with a slot, which the caller releases to the semaphore, or false if the handshake was abandoned.</summary>
    /// <param name="isContinuing">Whether the node has already responded to the client, which is most of a handshake's cost.</param>
    /// <param name="isAbandoned">Must not block or throw.</param>
    public Task<bool> WaitAsync(bool isContinuing, Func<bool> isAbandoned)
    {
        if (slots.Wait(0))
        {
            return Task.FromResult(true);
        }

        var waiter = new Waiter(isAbandoned);
        lock (gate)
        {
            if (isContinuing)
            {
                continuing.Enqueue(waiter);
            }
            else
            {
                starting.AddLast(waiter);
            }

            if (requestedSlots >= Count)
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
        if (TakeNext(abandoned) is { } next)
        {
            next.SetResult(true);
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

    private Waiter? TakeNext(List<Waiter> abandoned)
    {
        lock (gate)
        {
            requestedSlots--;

            // During a lasting overload, the oldest handshakes never reach the front.
            while (starting.First?.Value is { } oldest && oldest.IsAbandoned())
            {
                starting.RemoveFirst();
                abandoned.Add(oldest);
            }

            while (RemoveNext() is { } next)
            {
                if (!next.IsAbandoned())
                {
                    return next;
                }

                abandoned.Add(next);
            }

            return null;
        }
    }

    private Waiter? RemoveNext()
    {
        if (continuing.TryDequeue(out var next) || starting.Last is not { } newest)
        {
            return next;
        }

        starting.RemoveLast();
        return newest.Value;
    }

    private sealed class Waiter(Func<bool> isAbandoned) : TaskCompletionSource<bool>
    {
        public bool IsAbandoned() => isAbandoned();
    }
}
