using System.Diagnostics;
using System.Net.Sockets;

namespace ActorBroker.Network.Tls;

/// <summary>
/// The stream below an SslStream, which makes its handshake take a slot whenever it has input to compute. The slot is released while
/// the node waits for the client, and only that time counts against the timeout. After the handshake, calls pass straight through.
/// </summary>
internal sealed class HandshakeStream(Stream plain, SemaphoreSlim slots, TimeSpan timeout) : Stream
{
    private TimeSpan waited;
    private bool hasSlot;
    private bool hasResponded;
    private bool isFinished;

    public override bool CanRead => plain.CanRead;

    public override bool CanWrite => plain.CanWrite;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Ends the handshake, whether it has succeeded or not.</summary>
    public void Finish()
    {
        isFinished = true;
        ReleaseSlot();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        isFinished ? plain.ReadAsync(buffer, cancellationToken) : ReadHandshakeAsync(buffer);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        isFinished ? plain.WriteAsync(buffer, cancellationToken) : WriteHandshakeAsync(buffer);

    public override int Read(byte[] buffer, int offset, int count) => plain.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => plain.Write(buffer, offset, count);

    public override void Flush() => plain.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => plain.FlushAsync(cancellationToken);

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            plain.Dispose();
        }

        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadHandshakeAsync(Memory<byte> buffer)
    {
        var count = await AwaitClientAsync(token => plain.ReadAsync(buffer, token).AsTask()).ConfigureAwait(false);
        if (count == 0 || hasSlot)
        {
            return count;
        }

        // A read may continue on the polling thread, which also serves established connections.
        if (!Thread.CurrentThread.IsThreadPoolThread)
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        hasSlot = await HandshakeQueue.Of(slots).WaitAsync(hasResponded, IsAbandoned).ConfigureAwait(false);
        return hasSlot ? count : throw new IOException("it left while its TLS handshake waited behind others (limits.tls-handshakes)");
    }

    private async ValueTask WriteHandshakeAsync(ReadOnlyMemory<byte> buffer)
    {
        hasResponded = true;
        await AwaitClientAsync(async token =>
        {
            await plain.WriteAsync(buffer, token).ConfigureAwait(false);
            return buffer.Length;
        }).ConfigureAwait(false);
    }

    private async ValueTask<int> AwaitClientAsync(Func<CancellationToken, Task<int>> transfer)
    {
        using var deadline = new CancellationTokenSource();
        var transferring = transfer(deadline.Token);
        if (transferring.IsCompleted)
        {
            return await transferring.ConfigureAwait(false);
        }

        ReleaseSlot();
        var started = Stopwatch.GetTimestamp();
        deadline.CancelAfter(timeout > waited ? timeout - waited : TimeSpan.Zero);
        try
        {
            return await transferring.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            throw new IOException($"it did not finish the TLS handshake in time (tls.handshake-timeout, {timeout.TotalSeconds:0.#} s)");
        }
        finally
        {
            waited += Stopwatch.GetElapsedTime(started);
        }
    }

    /// <summary>A client that closes its connection after the node's response may already have sent requests.</summary>
    private bool IsAbandoned() => !hasResponded && plain is NetworkStream { Socket: var socket } && SocketTransport.HasClosed(socket);

    private void ReleaseSlot()
    {
        if (hasSlot)
        {
            hasSlot = false;
            slots.Release();
        }
    }
}
