namespace ActorBroker.Network.Tls;

/// <summary>
/// What the node gives a client on its way to an encrypted connection: time, and a turn to compute. A turn is held only while there is something to compute, so that clients which
/// stall, however many, keep nobody waiting; and only the time counts in which the client keeps the node waiting.
/// </summary>
/// <param name="turns">As many as may compute at the same time.</param>
internal sealed class TlsHandshake(SocketTransport socket, SemaphoreSlim turns, TimeSpan limit, TimeProvider time)
{
    private const byte HandshakeRecord = 22;

    private TimeSpan waited;
    private bool hasTurn;
    private bool isAbandoned;
    private bool hasResponded;
    private volatile bool isClosed;
    private volatile bool isTooLate;
    private int firstByte = -1;

    /// <summary>Whether the client said anything.</summary>
    public bool HasBegun => firstByte >= 0;

    /// <summary>Receives into the buffer; with an empty one it completes when there is something to receive.</summary>
    /// <exception cref="IOException">The client let the node wait for too long.</exception>
    public async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        while (true)
        {
            if (!socket.HasData)
            {
                await AwaitClientAsync(socket.WaitForDataAsync()).ConfigureAwait(false);
            }

            if (buffer.IsEmpty)
            {
                return 0;
            }

            // The bytes are read before the wait: except on Linux, unread bytes hide that the client has left.
            var received = socket.TryReceive(buffer);
            if (received > 0)
            {
                firstByte = firstByte < 0 ? buffer.Span[0] : firstByte;
                await TakeTurnAsync().ConfigureAwait(false);
            }

            if (received >= 0)
            {
                return received;
            }
        }
    }

    /// <summary>Notes that the node has sent its part of the handshake.</summary>
    public void OnSent() => hasResponded = true;

    /// <summary>Notes that the node has closed the connection, so the handshake needs no further turn. Thread-safe.</summary>
    public void OnClosed() => isClosed = true;

    /// <summary>Gives back the turn.</summary>
    public void EndTurn()
    {
        if (hasTurn)
        {
            hasTurn = false;
            turns.Release();
        }
    }

    /// <summary>What the client did wrong, where that shows without the error.</summary>
    public string? Explain() =>
        isTooLate ? $"it did not finish the TLS handshake in time (tls.handshake-timeout, {limit.TotalSeconds:0.#} s)"
        : firstByte is >= 0 and not HandshakeRecord ? "it sent plaintext to a TLS listener (check the client's security.protocol)"
        : isAbandoned ? "it left while its TLS handshake waited behind others (limits.tls-handshakes)"
        : null;

    private async ValueTask TakeTurnAsync()
    {
        if (hasTurn)
        {
            return;
        }

        // A client that closes its connection after the node's response may already have sent requests.
        var queue = HandshakeQueue.Of(turns);
        hasTurn = await queue.WaitAsync(hasResponded, () => isClosed || (!hasResponded && socket.HasEnded)).ConfigureAwait(false);
        if (!hasTurn)
        {
            isAbandoned = true;
            throw new IOException("the connection was closed");
        }
    }

    private async ValueTask AwaitClientAsync(ValueTask arrival)
    {
        EndTurn();
        var since = time.GetTimestamp();
        var left = limit > waited ? limit - waited : TimeSpan.Zero;
        using (time.CreateTimer(static handshake => ((TlsHandshake)handshake!).GiveUp(), this, left, Timeout.InfiniteTimeSpan))
        {
            await arrival.ConfigureAwait(false);
        }

        waited += time.GetElapsedTime(since);
        if (isTooLate)
        {
            throw new IOException("timed out");
        }
    }

    private void GiveUp()
    {
        isTooLate = true;
        socket.Abort();
    }
}
