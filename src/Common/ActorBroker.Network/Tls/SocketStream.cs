using System.Buffers;
using System.Runtime.CompilerServices;
using ActorBroker.Model;

namespace ActorBroker.Network.Tls;

/// <summary>
/// The socket below the encryption. What is written in one call above arrives here in pieces of 16 KiB, which are gathered: a copy within the processor's caches costs less than a call of the system and a client
/// that wakes up for each. To tell the system that more follows makes larger segments as well, and costs more than it saves.
/// </summary>
internal sealed class SocketStream(SocketTransport socket) : SequentialStream
{
    private const int OutgoingBytes = 128 * 1024;

    private readonly ReadAhead ahead = new(socket);
    private byte[] outgoing = [];
    private int outgoingBytes;

    /// <summary>Takes the place of plain reads while the connection becomes encrypted.</summary>
    public TlsHandshake? Handshake { get; set; }

    /// <summary>Whether nobody waits any more until something is sent.</summary>
    public bool IsEnding { get; set; }

    /// <summary>Whether more is to come than a record of TLS, so that it is received in larger pieces.</summary>
    public bool ExpectsMuch { get; set; }

    /// <summary>
    /// With an empty buffer it completes when there is something to read. .NET's TLS asks so before each record that it has nothing of, so the socket is looked at first: to be told of what is there already
    /// takes two other threads.
    /// </summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Handshake is { } handshake ? handshake.ReadAsync(buffer)
        : buffer.IsEmpty ? ahead.IsEmpty && !socket.HasData ? AwaitDataAsync() : new ValueTask<int>(0)
        : ExpectsMuch || !ahead.IsEmpty ? ahead.ReadAsync(buffer)
        : socket.ReceiveAsync(buffer);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Handshake?.OnSent();
        if (IsEnding)
        {
            Write(buffer.Span);
            return default;
        }

        if (outgoing.Length == 0)
        {
            return socket.SendAsync(buffer, moreFollows: false);
        }

        if (buffer.Length > outgoing.Length - outgoingBytes)
        {
            return SendAndGatherAsync(buffer);
        }

        buffer.CopyTo(outgoing.AsMemory(outgoingBytes));
        outgoingBytes += buffer.Length;
        return default;
    }

    /// <summary>What is written from now on is sent when much has come together, and the rest by <see cref="SendGatheredAsync"/>.</summary>
    public void Gather() => outgoing = ArrayPool<byte>.Shared.Rent(OutgoingBytes);

    /// <summary>Sends the rest, and gathers no more. After a failure the memory is not given back: the system may still read it.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendGatheredAsync()
    {
        await socket.SendAsync(outgoing.AsMemory(0, outgoingBytes), moreFollows: false).ConfigureAwait(false);
        ArrayPool<byte>.Shared.Return(outgoing);
        (outgoing, outgoingBytes) = ([], 0);
    }

    /// <summary>For alerts, after which the connection ends.</summary>
    public override void Write(ReadOnlySpan<byte> buffer) => socket.SendWhatFits(buffer);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            socket.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <summary>A piece is at most a little longer than a record of TLS.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SendAndGatherAsync(ReadOnlyMemory<byte> buffer)
    {
        await socket.SendAsync(outgoing.AsMemory(0, outgoingBytes), moreFollows: false).ConfigureAwait(false);
        buffer.CopyTo(outgoing);
        outgoingBytes = buffer.Length;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> AwaitDataAsync()
    {
        await socket.WaitForDataAsync().ConfigureAwait(false);
        return 0;
    }
}
