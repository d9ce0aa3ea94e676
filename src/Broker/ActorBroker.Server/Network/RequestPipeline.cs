using System.Diagnostics;
using System.Threading.Tasks.Sources;
using ActorBroker.Model;
using ActorBroker.Network;
using ActorBroker.Platform;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Network;

/// <summary>
/// The requests of one connection between their start and the sending of their responses. It keeps two orders: a request that does not
/// allow pipelining, or holds the next one for a while, must be completed before the next one starts, and responses leave in the order of the requests. At most one thread sends;
/// whoever finishes the response that is next in line, while nobody sends, makes it happen.
/// </summary>
internal sealed class RequestPipeline(KafkaConnection connection, IByteTransport transport, int maxInFlight) : IThreadPoolWorkItem, IValueTaskSource
{
    private const int SendBatch = 32;

    /// <summary>With so many bytes of finished responses unsent, no further request starts: a client that does not read costs no more than this and one response.</summary>
    private const long MaxUnsentBytes = 256 * 1024;

    /// <summary>
    /// So few bytes are sent by the thread that completes the request: the system call costs it less than waking another thread. More bytes, or a file
    /// that may not be in memory, must not keep an actor from its work.
    /// </summary>
    private const long MaxBytesSentByCompleter = 4 * 1024;

    private readonly CountedLock gate = new();
    private readonly ResponseQueue responses = new(maxInFlight);
    private readonly ResponseSender sender = new(transport);
    private readonly RequestContext?[] batch = new RequestContext?[Math.Min(SendBatch, maxInFlight)];
    private ManualResetValueTaskSourceCore<bool> wakeUp = new() { RunContinuationsAsynchronously = true };
    private RequestContext? exclusive;
    private DeferredSend? deferredSend;
    private LoopWait loopWait;
    private bool sending;
    private bool broken;
    private int handlerThread;
    private long unsentBytes;

    private enum LoopWait
    {
        No,
        ForTurn,
        UntilEmpty,
    }

    /// <summary>Requests whose response has not been sent.</summary>
    public int Count
    {
        get
        {
            using (gate.Enter())
            {
                return responses.Count;
            }
        }
    }

    /// <summary>Whether requests wait for their handlers, and not for the client to take responses.</summary>
    public bool WaitsForHandler
    {
        get
        {
            using (gate.Enter())
            {
                return responses.Count > 0 && !responses.HasReady;
            }
        }
    }

    /// <summary>Whether the next request may start.</summary>
    public bool IsOpen
    {
        get
        {
            using (gate.Enter())
            {
                return IsOpenNow;
            }
        }
    }

    /// <summary>Gets whether a pending fetch holds back the next request.</summary>
    public bool WaitsForFetch => Volatile.Read(ref exclusive) is { ApiKey: ApiKey.Fetch };

    private bool IsOpenNow => exclusive is null && !responses.IsFull && unsentBytes < MaxUnsentBytes;

    /// <summary>Gives the request its place in line; the calling thread runs its handler until <see cref="EndStart"/>.</summary>
    public void BeginStart(RequestContext context)
    {
        using (gate.Enter())
        {
            responses.Enqueue(context);
            if (!context.Handler.AllowsPipelining)
            {
                exclusive = context;
            }

            handlerThread = Environment.CurrentManagedThreadId;
        }
    }

    /// <summary>The handler returned.</summary>
    public void EndStart()
    {
        using (gate.Enter())
        {
            handlerThread = 0;
        }
    }

    /// <summary>The next request must not start before this one lets it, or is completed. From the request's handler alone.</summary>
    public void Hold(RequestContext context)
    {
        using (gate.Enter())
        {
            exclusive = context;
        }
    }

    /// <summary>The next request may start. Any thread.</summary>
    public void LetNextStart(RequestContext context)
    {
        bool wake;
        using (gate.Enter())
        {
            if (exclusive != context)
            {
                return;
            }

            exclusive = null;
            wake = loopWait == LoopWait.ForTurn && TryWake();
        }

        if (wake)
        {
            wakeUp.SetResult(true);
        }
    }

    /// <summary>The response is there, or it is known that there is none. Called once for every request, on any thread.</summary>
    public void Complete(RequestContext context)
    {
        var send = false;
        var sendHere = false;
        var wake = false;
        using (gate.Enter())
        {
            context.IsReady = true;
            unsentBytes += context.ResponseBytes;
            if (exclusive == context)
            {
                exclusive = null;
            }

            if (handlerThread == Environment.CurrentManagedThreadId)
            {
                // Inside the receive loop, which sends before it waits: perhaps several responses at once.
                return;
            }

            wake = loopWait == LoopWait.ForTurn && TryWake();
            if (!wake && !sending && responses.HasReady)
            {
                sendHere = unsentBytes <= MaxBytesSentByCompleter;
                if (sendHere && IoBatch.TryDefer(deferredSend ??= new DeferredSend(this)))
                {
                    return;
                }

                send = sending = true;
            }
        }

        if (wake)
        {
            wakeUp.SetResult(true);
        }
        else if (sendHere)
        {
            _ = SendReadyAsync();
        }
        else if (send)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>Waits until the next request may start, or the connection is broken. Only the receive loop waits.</summary>
    public ValueTask WaitForTurnAsync() => WaitAsync(LoopWait.ForTurn);

    /// <summary>Waits until everything is answered, or the connection is broken.</summary>
    public ValueTask WaitUntilEmptyAsync() => WaitAsync(LoopWait.UntilEmpty);

    /// <summary>Sends what is ready, unless somebody else is already sending.</summary>
    public Task FlushAsync()
    {
        using (gate.Enter())
        {
            if (sending || !responses.HasReady)
            {
                return Task.CompletedTask;
            }

            sending = true;
        }

        return SendReadyAsync();
    }

    /// <summary>From now on responses are dropped.</summary>
    public void Break()
    {
        bool wake;
        var send = false;
        using (gate.Enter())
        {
            broken = true;
            wake = TryWake();
            if (!sending && responses.HasReady)
            {
                send = sending = true;
            }
        }

        if (wake)
        {
            wakeUp.SetResult(true);
        }

        if (send)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    void IThreadPoolWorkItem.Execute() => _ = SendReadyAsync();

    void IValueTaskSource.GetResult(short token) => wakeUp.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => wakeUp.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        wakeUp.OnCompleted(continuation, state, token, flags);

    private ValueTask WaitAsync(LoopWait wait)
    {
        using (gate.Enter())
        {
            if (IsOver(wait))
            {
                return default;
            }

            loopWait = wait;
            wakeUp.Reset();
            return new ValueTask(this, wakeUp.Version);
        }
    }

    private bool IsOver(LoopWait wait) => broken || (wait == LoopWait.ForTurn ? IsOpenNow : responses.Count == 0);

    /// <summary>Whether the loop waits and its wait is over; the caller then wakes it outside the lock.</summary>
    private bool TryWake()
    {
        if (loopWait == LoopWait.No || !IsOver(loopWait))
        {
            return false;
        }

        loopWait = LoopWait.No;
        return true;
    }

    private void EndTimes(int count, long sendingSince)
    {
        for (var i = 0; i < count; i++)
        {
            batch[i]!.Times?.End(batch[i]!, sendingSince);
        }
    }

    /// <summary>Sends until nothing is ready; the caller has set <see cref="sending"/>. Does not throw.</summary>
    private async Task SendReadyAsync()
    {
        while (true)
        {
            int count;
            bool broken;
            using (gate.Enter())
            {
                broken = this.broken;
                count = responses.PeekReady(batch);
                if (count == 0)
                {
                    sending = false;
                    return;
                }
            }

            if (!broken)
            {
                var began = connection.IsTimed ? Stopwatch.GetTimestamp() : 0;
                try
                {
                    connection.OnSent(await sender.SendAsync(batch, count).ConfigureAwait(false));
                    EndTimes(count, began);
                }
                catch (Exception exception)
                {
                    connection.OnSendFailed(exception);
                }
            }

            var bytes = 0L;
            for (var i = 0; i < count; i++)
            {
                bytes += batch[i]!.ResponseBytes;
                batch[i]!.ReleaseResponse();
                batch[i] = null;
            }

            bool wake;
            bool empty;
            using (gate.Enter())
            {
                responses.Remove(count);
                unsentBytes -= bytes;
                empty = responses.Count == 0;
                wake = TryWake();
            }

            if (wake)
            {
                wakeUp.SetResult(true);
            }

            if (empty)
            {
                connection.OnAllAnswered();
            }
        }
    }

    /// <summary>Sends the responses that were completed during an <see cref="IoBatch"/> with one write.</summary>
    private sealed class DeferredSend(RequestPipeline pipeline) : IThreadPoolWorkItem
    {
        public void Execute() => _ = pipeline.FlushAsync();
    }
}
