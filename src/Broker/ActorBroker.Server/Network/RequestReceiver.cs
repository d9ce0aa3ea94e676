using System.Runtime.CompilerServices;
using ActorBroker.Network;

namespace ActorBroker.Server.Network;

/// <summary>
/// The receiving half of a connection: cuts what the client sends into requests, and lets it wait without memory while it is silent or muted. One thread at a time receives; any may mute, end and look.
/// </summary>
internal sealed class RequestReceiver(ConnectionServices services, IByteTransport transport, ConnectionInfo info)
{
    /// <summary>A client that brings less of its request between two looks does not get on with it.</summary>
    private const int LeastBytesBetweenLooks = 1024;

    /// <summary>Looks in a row at which that may be so, while others wait for memory.</summary>
    private const int StalledLooks = 3;

    private readonly FrameReader reader = new(services.Buffers, services.RequestMaxBytes);

    private readonly PromptWait prompt = new();

    /// <summary>Null until a quota mutes the connection for the first time.</summary>
    private volatile MutedConnection? muted;

    /// <summary>Whether memory is held for the rest of a request, which the client has to send.</summary>
    private volatile bool awaitsRest;

    /// <summary>Whether the last receive took everything that was there.</summary>
    private bool isDry;

    private long receivedBytes;
    private long lastLook;
    private long receivedAtLook;
    private int stalledLooks;

    /// <summary>Bytes of the request that has come in part.</summary>
    public int PartialBytes => reader.PartialBytes;

    /// <summary>The next request that has come whole. Who has not logged in may say little, and before there were requests for tokens, anything.</summary>
    /// <exception cref="FrameException">No request has such a size.</exception>
    public bool TryRead(out Frame frame)
    {
        if (info.Sasl is { } sasl)
        {
            reader.Limits = sasl.IsOpen ? (FrameReader.MinFrameBytes, services.RequestMaxBytes) : (sasl.TakesRawTokens ? 0 : FrameReader.MinFrameBytes, Math.Min(sasl.MaxReceiveBytes, services.RequestMaxBytes));
        }

        return reader.TryRead(out frame);
    }

    /// <summary>
    /// Receives at least one byte; 0 at the end. While nothing is there and no more than the beginning of a request has come, the connection waits without memory.
    /// </summary>
    public async ValueTask<int> ReceiveAsync()
    {
        while (true)
        {
            // Of a client that is above its quota nothing more is read than the request that is there in part: it would keep memory.
            var rests = (isDry || muted is not null) && reader.TryRest();
            if (rests)
            {
                if (!prompt.TryAwait(transport))
                {
                    prompt.Begin();
                    await transport.WaitForDataAsync().ConfigureAwait(false);
                    prompt.End();
                }

                if (muted is { } pause)
                {
                    await pause.WhenOverAsync().ConfigureAwait(false);
                }
            }

            await reader.PrepareAsync().ConfigureAwait(false);
            var room = reader.Free;
            var received = reader.HasPartialFrame && !rests
                ? await ReceiveRestAsync(room).ConfigureAwait(false)
                : transport.TryReceive(room);
            isDry = received < room.Length;
            if (received >= 0)
            {
                reader.Advance(received);
                Interlocked.Add(ref receivedBytes, received);
                return received;
            }
        }
    }

    /// <summary>Reads nothing for so long.</summary>
    public void Mute(int ms)
    {
        var pause = muted ??= new MutedConnection(services.Pauses, transport, services.QuotaTime);
        pause.Mute(ms);
        if (info.IsClosed)
        {
            pause.End();
        }
    }

    /// <summary>The connection is closed: nobody waits any more until a pause is over.</summary>
    public void End() => muted?.End();

    /// <summary>Whether the client did not get on with a request that has memory, at several looks in a row.</summary>
    /// <param name="look">Counts the calls; after a pause a client has its whole time again.</param>
    public bool IsStalled(long look)
    {
        var received = Interlocked.Read(ref receivedBytes);
        var isSlow = awaitsRest && look == lastLook + 1 && received - receivedAtLook < LeastBytesBetweenLooks;
        (lastLook, receivedAtLook, stalledLooks) = (look, received, isSlow ? stalledLooks + 1 : 0);
        return stalledLooks >= StalledLooks;
    }

    /// <summary>Releases the buffer if it is empty.</summary>
    /// <param name="untilData">
    /// Whether to wait for the client's next bytes in that case. The pending response then does not have to wake the receive loop.
    /// </param>
    public ValueTask RestAsync(bool untilData)
    {
        reader.ReleaseIfEmpty();
        if (!untilData || !isDry || reader.PartialBytes > 0)
        {
            return default;
        }

        isDry = false;
        return transport.WaitForDataAsync();
    }

    /// <summary>Gives back the memory and forgets what was received.</summary>
    public void Release() => reader.Release();

    private ValueTask<int> ReceiveRestAsync(Memory<byte> room)
    {
        var received = transport.ReceiveAsync(room);
        return received.IsCompleted ? received : AwaitRestAsync(received);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> AwaitRestAsync(ValueTask<int> receiving)
    {
        awaitsRest = true;
        try
        {
            return await receiving.ConfigureAwait(false);
        }
        finally
        {
            awaitsRest = false;
        }
    }
}
