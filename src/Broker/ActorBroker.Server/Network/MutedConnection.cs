using ActorBroker.Model;
using ActorBroker.Network;
using ActorBroker.Platform;

namespace ActorBroker.Server.Network;

/// <summary>
/// For how long one connection is not read from, since its client is above a quota (KIP-219). It costs nothing but this object meanwhile, and ends early when there is nobody left to slow down: when the client has
/// ended its side, or the connection is closed. Any thread; one waits.
/// </summary>
internal sealed class MutedConnection(PauseQueue pauses, IByteTransport transport, TimeProvider time) : IPaused
{
    private readonly CountedLock gate = new();
    private MonotonicTime until;
    private TaskCompletionSource? waiting;
    private PauseQueue.Place place;
    private bool hasEnded;

    /// <summary>Mutes it for so long from now on, unless it is muted for longer already.</summary>
    public void Mute(int ms)
    {
        using (gate.Enter())
        {
            until = MonotonicTime.Max(until, MonotonicTime.Of(time) + ms);
        }
    }

    /// <summary>Waits until it may be read from.</summary>
    public async ValueTask WhenOverAsync()
    {
        while (true)
        {
            TaskCompletionSource signal;
            using (gate.Enter())
            {
                if (hasEnded || MonotonicTime.Of(time) >= until || transport.HasEnded)
                {
                    return;
                }

                waiting = signal = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                place = pauses.Add(this, until);
            }

            await signal.Task.ConfigureAwait(false);
        }
    }

    /// <summary>It is never muted again.</summary>
    public void End()
    {
        using (gate.Enter())
        {
            hasEnded = true;
            pauses.Remove(place);
        }

        Resume();
    }

    public void Resume()
    {
        TaskCompletionSource? signal;
        using (gate.Enter())
        {
            signal = waiting;
            waiting = null;
        }

        signal?.TrySetResult();
    }

    public void LookAtClient()
    {
        if (transport.HasEnded)
        {
            End();
        }
    }
}
