using System.Buffers;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Network.Tls;

/// <summary>
/// An encrypted connection. A client that is silent costs no buffer. What belongs to one answer, small parts and files, is encrypted together in large pieces.
/// </summary>
public sealed class TlsTransport : IByteTransport
{
    private const int Idle = 0;
    private const int Sending = 1;
    private const int Ended = 2;

    /// <summary>An encrypted record has at most so much: larger parts are encrypted from where they are, and received in larger pieces.</summary>
    private const int LargestRecordBytes = 16 * 1024;

    /// <summary>So much of a file is read at once: large enough that system calls do not count, and small enough to be still in the processor's cache when it is encrypted, and to leave with one call.</summary>
    private const int GatherBytes = 7 * LargestRecordBytes;

    private readonly SocketTransport socket;
    private readonly SocketStream encrypted;
    private readonly SslStream stream;
    private byte[] gathered = [];
    private int gatheredBytes;

    /// <summary>Whether the last wait found something, which is decrypted and in memory then, or the end.</summary>
    private bool isAnnounced;

    private bool isOpen;
    private int sendState;

    public TlsTransport(Socket socket)
    {
        this.socket = new SocketTransport(socket);
        encrypted = new SocketStream(this.socket);
        stream = new SslStream(encrypted, leaveInnerStreamOpen: false);
    }

    /// <summary>Lets a client in, or not. Nothing can be sent or received before.</summary>
    /// <param name="turns">As many as may compute a handshake at the same time.</param>
    /// <returns>The distinguished name in the client's certificate, as RFC 2253 writes it; null for a client without one.</returns>
    /// <exception cref="TlsHandshakeException">The client is refused; the message says why.</exception>
    /// <exception cref="IOException">The client went away before it said anything.</exception>
    public async Task<string?> AcceptAsync(ServerCredentials credentials, SemaphoreSlim turns, TimeProvider time)
    {
        var check = new ClientCheck(credentials);
        var handshake = new TlsHandshake(socket, turns, credentials.HandshakeTimeout, time);
        encrypted.Handshake = handshake;
        try
        {
            await stream.AuthenticateAsServerAsync(credentials.OptionsFor(check)).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            var reason = handshake.Explain() ?? check.Refusal;
            throw reason is null && !handshake.HasBegun && error is IOException
                ? new IOException("the client closed the connection before the TLS handshake", error)
                : new TlsHandshakeException(reason ?? $"the TLS handshake failed: {error.GetBaseException().Message}", error);
        }
        finally
        {
            handshake.EndTurn();
            encrypted.Handshake = null;
        }

        isOpen = true;
        return stream.RemoteCertificate is X509Certificate2 certificate ? DistinguishedName.Format(certificate.SubjectName) : null;
    }

    public bool HasEnded => socket.HasEnded;

    public int TryReceive(Memory<byte> destination)
    {
        if (!isAnnounced)
        {
            return -1;
        }

        isAnnounced = false;
        encrypted.ExpectsMuch = false;
        var reading = stream.ReadAsync(destination);
        return reading.IsCompleted ? reading.Result : reading.AsTask().GetAwaiter().GetResult();
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WaitForDataAsync()
    {
        await stream.ReadAsync(Memory<byte>.Empty).ConfigureAwait(false);
        isAnnounced = true;
    }

    public ValueTask<int> ReceiveAsync(Memory<byte> destination)
    {
        isAnnounced = false;
        encrypted.ExpectsMuch = destination.Length > LargestRecordBytes;
        return stream.ReadAsync(destination);
    }

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool moreFollows) =>
        gathered.Length == 0 && (!moreFollows || bytes.Length > LargestRecordBytes) ? EncryptAsync(bytes) : GatherAsync(bytes, moreFollows);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendFileAsync(SafeFileHandle file, long position, long count, bool moreFollows)
    {
        while (count > 0)
        {
            if (gatheredBytes == GatherBytes)
            {
                await FlushAsync().ConfigureAwait(false);
            }

            var room = Room();
            var read = RandomAccess.Read(file, room[..(int)Math.Min(count, room.Length)], position);
            if (read == 0)
            {
                throw new EndOfStreamException($"the file ends {count} bytes before the end of the range to send");
            }

            gatheredBytes += read;
            position += read;
            count -= read;
        }

        if (!moreFollows)
        {
            await EndAnswerAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Who is not being sent to is told of the end when the connection is disposed: by TLS's rules, anything else could be an attacker's cut.</summary>
    public void Abort()
    {
        encrypted.Handshake?.OnClosed();
        if (Interlocked.CompareExchange(ref sendState, Ended, Idle) == Idle)
        {
            socket.EndReceiving();
        }
        else
        {
            socket.Abort();
        }
    }

    public void Dispose()
    {
        if (isOpen && Volatile.Read(ref sendState) == Ended)
        {
            SayGoodbye();
        }

        stream.Dispose();
    }

    private void SayGoodbye()
    {
        encrypted.IsEnding = true;
        try
        {
            // Complete at once, since the stream below waits for nothing any more.
            _ = stream.ShutdownAsync();
        }
        catch (Exception error) when (error is IOException or InvalidOperationException or SocketException)
        {
            // The client is gone already.
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask GatherAsync(ReadOnlyMemory<byte> bytes, bool moreFollows)
    {
        if (bytes.Length > Math.Min(LargestRecordBytes, Room().Length))
        {
            await FlushAsync().ConfigureAwait(false);
        }

        if (bytes.Length > LargestRecordBytes)
        {
            await EncryptAsync(bytes).ConfigureAwait(false);
        }
        else
        {
            bytes.Span.CopyTo(Room());
            gatheredBytes += bytes.Length;
        }

        if (!moreFollows)
        {
            await EndAnswerAsync().ConfigureAwait(false);
        }
    }

    private Span<byte> Room()
    {
        if (gathered.Length == 0)
        {
            gathered = ArrayPool<byte>.Shared.Rent(GatherBytes);
        }

        return gathered.AsSpan(gatheredBytes, GatherBytes - gatheredBytes);
    }

    /// <summary>After a failure the buffer is not given back: whoever still reads it must not read another connection's bytes.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask EndAnswerAsync()
    {
        await FlushAsync().ConfigureAwait(false);
        if (gathered.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(gathered);
            gathered = [];
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask FlushAsync()
    {
        if (gatheredBytes > 0)
        {
            await EncryptAsync(gathered.AsMemory(0, gatheredBytes)).ConfigureAwait(false);
            gatheredBytes = 0;
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask EncryptAsync(ReadOnlyMemory<byte> bytes)
    {
        if (Interlocked.CompareExchange(ref sendState, Sending, Idle) == Ended)
        {
            throw new IOException("the connection is closed");
        }

        if (bytes.Length > LargestRecordBytes)
        {
            encrypted.Gather();
            await stream.WriteAsync(bytes).ConfigureAwait(false);
            await encrypted.SendGatheredAsync().ConfigureAwait(false);
        }
        else
        {
            await stream.WriteAsync(bytes).ConfigureAwait(false);
        }

        Interlocked.CompareExchange(ref sendState, Idle, Sending);
    }
}
