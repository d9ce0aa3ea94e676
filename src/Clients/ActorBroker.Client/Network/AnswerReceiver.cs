using System.Buffers.Binary;
using System.Diagnostics;

namespace ActorBroker.Client;

/// <summary>
/// The receiving half of a connection. A loop receives in the background. Where requests come one by one it rests between them, and who sends one receives the answer on its own thread: no other has to be
/// woken for that, which would take longer than the broker does.
/// </summary>
/// <param name="onAnswer">Takes each frame, without its size.</param>
internal sealed class AnswerReceiver(ByteStream stream, int maxBytes, Action<byte[]> onAnswer)
{
    /// <summary>After so long a rest the loop receives again.</summary>
    private const int RestMs = 1000;

    /// <summary>After an answer that did not come at once, nobody waits for so many.</summary>
    private const int PauseAfterSlow = 1000;

    private readonly AnswerReader reader = new(maxBytes);
    private readonly Lock gate = new();
    private TaskCompletionSource woken = new();
    private Duty duty;
    private bool mayRest;
    private int expected;
    private int pause;

    /// <summary>Who receives.</summary>
    private enum Duty
    {
        Loop,
        Nobody,
        Caller,
    }

    /// <inheritdoc cref="AnswerReader.Allocate"/>
    public Func<int, byte[]>? Allocate { get => reader.Allocate; set => reader.Allocate = value; }

    /// <summary>Receives until the connection ends.</summary>
    /// <exception cref="IOException">It ended inside a frame, or a size is impossible.</exception>
    public async Task RunAsync()
    {
        while (true)
        {
            while (reader.TryRead(out var frame))
            {
                Hand(frame);
            }

            if (TryRest() is { } resting && await WasWokenAsync(resting).ConfigureAwait(false))
            {
                continue;
            }

            var received = await stream.ReceiveAsync(reader.Free).ConfigureAwait(false);
            if (received == 0)
            {
                ThrowIfPartial();
                return;
            }

            reader.Advance(received);
        }
    }

    /// <summary>An answer will come for which somebody waits elsewhere.</summary>
    public void Expect()
    {
        lock (gate)
        {
            expected++;
            if (duty != Duty.Nobody)
            {
                return;
            }

            duty = Duty.Loop;
        }

        woken.TrySetResult();
    }

    /// <summary>Makes the caller the one who receives, until <see cref="GiveBack"/>; false while somebody else does, or waiting was in vain lately.</summary>
    public bool TryTake()
    {
        if (!stream.CanAwait)
        {
            return false;
        }

        lock (gate)
        {
            if (pause > 0)
            {
                pause--;
                return false;
            }

            mayRest = true;
            if (duty != Duty.Nobody)
            {
                return false;
            }

            duty = Duty.Caller;
            return true;
        }
    }

    /// <summary>Receives on the calling thread, which has to be the one who receives, until the answer to a request is there; null when it did not come in time.</summary>
    /// <exception cref="IOException">The connection has ended.</exception>
    public byte[]? AwaitAnswer(int correlationId, TimeSpan limit)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            while (reader.TryRead(out var frame))
            {
                if (BinaryPrimitives.ReadInt32BigEndian(frame) == correlationId)
                {
                    return frame;
                }

                Hand(frame);
            }

            if (Stopwatch.GetElapsedTime(began) >= limit || !stream.AwaitData(limit))
            {
                return null;
            }

            var received = stream.TryReceive(reader.Free);
            if (received == 0)
            {
                throw new IOException("closed by the peer");
            }

            reader.Advance(Math.Max(0, received));
        }
    }

    /// <summary>The caller receives no more.</summary>
    /// <param name="wasSlow">Whether it waited in vain.</param>
    public void GiveBack(bool wasSlow)
    {
        lock (gate)
        {
            mayRest = !wasSlow;
            pause = wasSlow ? PauseAfterSlow : 0;
            duty = expected > 0 || wasSlow ? Duty.Loop : Duty.Nobody;
            if (duty == Duty.Nobody)
            {
                return;
            }
        }

        woken.TrySetResult();
    }

    /// <summary>The connection is closed: a loop that rests finds out.</summary>
    public void End()
    {
        lock (gate)
        {
            mayRest = false;
        }

        if (TryResume())
        {
            woken.TrySetResult();
        }
    }

    private void Hand(byte[] frame)
    {
        lock (gate)
        {
            expected--;
        }

        onAnswer(frame);
    }

    /// <returns>Done when the rest is over; null when there is something to receive.</returns>
    private Task? TryRest()
    {
        lock (gate)
        {
            if (!mayRest || expected > 0 || reader.HasPartialFrame)
            {
                return null;
            }

            duty = Duty.Nobody;
            woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return woken.Task;
        }
    }

    /// <summary>Rests until somebody ends that, or until nobody has received for a while: then the loop does again, and so hears of the connection's end.</summary>
    private async Task<bool> WasWokenAsync(Task resting)
    {
        while (await Task.WhenAny(resting, Task.Delay(RestMs)).ConfigureAwait(false) != resting)
        {
            if (TryResume())
            {
                return false;
            }
        }

        return true;
    }

    private bool TryResume()
    {
        lock (gate)
        {
            if (duty != Duty.Nobody)
            {
                return false;
            }

            duty = Duty.Loop;
            return true;
        }
    }

    private void ThrowIfPartial()
    {
        if (reader.HasPartialFrame)
        {
            throw new IOException("the connection closed in the middle of a frame");
        }
    }
}
