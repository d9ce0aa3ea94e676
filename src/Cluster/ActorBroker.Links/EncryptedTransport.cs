using System.Net.Security;
using System.Net.Sockets;
using ActorBroker.Model;
using ActorBroker.Network.Tls;

namespace ActorBroker.Links;

/// <summary>
/// An encrypted link. What is to be sent is encrypted into memory, and leaves from there by the calls that send plain bytes, too: so nobody waits here who would not wait there, and the system
/// gets larger pieces than TLS has.
/// </summary>
internal sealed class EncryptedTransport : LinkTransport
{
    /// <summary>Encrypted at once: as much as a sender writes itself.</summary>
    private const int RoundBytes = 128 * 1024;

    /// <summary>The most plaintext in a TLS record.</summary>
    private const int RecordBytes = 16 * 1024;

    private readonly List<ArraySegment<byte>> unsent = [];
    private readonly byte[] joined = new byte[RecordBytes];
    private readonly Below below;
    private readonly SslStream stream;
    private int joinedBytes;

    private EncryptedTransport(Socket socket, HandshakeClock clock)
        : base(socket)
    {
        below = new Below(socket, clock);
        stream = new SslStream(below);
    }

    /// <summary>Encrypts a connection.</summary>
    /// <param name="isDialler">Whether this node made it.</param>
    /// <returns>Also why the other end has to be refused; null when it is a node of the cluster.</returns>
    /// <exception cref="LinkProtocolException">The other end does not speak TLS as this one does.</exception>
    /// <exception cref="IOException">The connection ended, or the other end said nothing in time.</exception>
    /// <exception cref="SocketException">The same.</exception>
    public static (EncryptedTransport Transport, string? Problem) Open(Socket socket, PeerTls tls, HandshakeClock clock, bool isDialler)
    {
        var transport = new EncryptedTransport(socket, clock);
        try
        {
            var problem = tls.Open(transport.stream, isDialler);
            transport.below.Gathers = true;
            return (transport, problem);
        }
        catch (Exception error) when (transport.below.IsPlain || error is TlsHandshakeException)
        {
            throw new LinkProtocolException(transport.below.IsPlain
                ? "it does not accept encrypted links, which this node requires: check actorbroker.cluster.tls.mode on both nodes"
                : error.Message);
        }
    }

    public override int Receive(Memory<byte> bytes)
    {
        try
        {
            // Has ended when it returns, since what is below waits in the call. Read would decrypt into a buffer of its own first.
            var reading = stream.ReadAsync(bytes);
            return reading.IsCompleted ? reading.Result : reading.AsTask().GetAwaiter().GetResult();
        }
        catch (Exception error) when (error is not (SocketException or ObjectDisposedException))
        {
            throw new IOException(error.GetBaseException().Message, error);
        }
    }

    public override void SendAll(List<ArraySegment<byte>> segments)
    {
        do
        {
            Encrypt(segments);
            Sockets.SendAll(Socket, unsent);
        }
        while (segments.Count > 0);
    }

    public override bool TrySendAll(List<ArraySegment<byte>> segments)
    {
        Encrypt(segments);
        return Sockets.TrySendAll(Socket, unsent) && segments.Count == 0;
    }

    public override void EndHandshake()
    {
        below.Clock = null;
        base.EndHandshake();
    }

    public override Stream ToStream()
    {
        below.Gathers = false;
        below.Tunnel = base.ToStream();
        return stream;
    }

    public override void Dispose()
    {
        base.Dispose();
        stream.Dispose();
    }

    /// <summary>Encrypts the next piece, unless there is still something to be sent.</summary>
    private void Encrypt(List<ArraySegment<byte>> segments)
    {
        if (unsent.Count > 0 || segments.Count == 0)
        {
            return;
        }

        try
        {
            var (whole, room) = (0, RoundBytes);
            while (whole < segments.Count && room > 0)
            {
                var segment = segments[whole];
                var piece = segment.Count <= room ? segment : segment[..room];
                Write(piece);
                room -= piece.Count;
                if (piece.Count == segment.Count)
                {
                    whole++;
                }
                else
                {
                    segments[whole] = segment[piece.Count..];
                }
            }

            WriteJoined();
            segments.RemoveRange(0, whole);
            unsent.Add(below.Take());
        }
        catch (Exception error) when (error is not ObjectDisposedException)
        {
            // What is half encrypted cannot be sent, and nothing after it.
            Socket.Dispose();
            throw new IOException(error.GetBaseException().Message, error);
        }
    }

    /// <summary>Joins small pieces, because each record costs both ends as much as copying many KiB.</summary>
    private void Write(ReadOnlySpan<byte> piece)
    {
        if (piece.Length > RecordBytes - joinedBytes)
        {
            WriteJoined();
        }

        if (piece.Length >= RecordBytes)
        {
            stream.Write(piece);
            return;
        }

        piece.CopyTo(joined.AsSpan(joinedBytes));
        joinedBytes += piece.Length;
    }

    private void WriteJoined()
    {
        if (joinedBytes > 0)
        {
            stream.Write(joined, 0, joinedBytes);
            joinedBytes = 0;
        }
    }

    /// <summary>What is below the encryption.</summary>
    private sealed class Below(Socket socket, HandshakeClock clock) : SequentialStream
    {
        private byte[] gathered = new byte[4 * 1024];
        private int count;
        private int first = -1;

        /// <summary>Of the handshake, all parts of a record together; null after it.</summary>
        public HandshakeClock? Clock { get; set; } = clock;

        /// <summary>Gets or sets the stream for asynchronous I/O; null unless the connection is a tunnel.</summary>
        public Stream? Tunnel { get; set; }

        /// <summary>Whether what is written waits for <see cref="Take"/>.</summary>
        public bool Gathers { get; set; }

        /// <summary>Whether the other end answered without TLS: neither with a handshake nor with an alert.</summary>
        public bool IsPlain => first is >= 0 and not (PeerTls.FirstByte or PeerTls.FirstByte - 1);

        /// <summary>What was written since the last time; to be sent before more is written.</summary>
        public ArraySegment<byte> Take()
        {
            var all = new ArraySegment<byte>(gathered, 0, count);
            count = 0;
            return all;
        }

        /// <summary>An empty buffer asks whether there is something to read: that is found out by reading it.</summary>
        public override int Read(Span<byte> buffer)
        {
            if (buffer.IsEmpty)
            {
                return 0;
            }

            Clock?.Bound();
            var received = socket.Receive(buffer);
            first = first < 0 && received > 0 ? buffer[0] : first;
            return received;
        }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (!Gathers)
            {
                Clock?.Bound();
                Sockets.SendAll(socket, buffer);
                return;
            }

            if (gathered.Length - count < buffer.Length)
            {
                Array.Resize(ref gathered, Math.Max(gathered.Length * 2, count + buffer.Length));
            }

            buffer.CopyTo(gathered.AsSpan(count));
            count += buffer.Length;
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            Tunnel?.ReadAsync(buffer, cancellationToken) ?? new(Read(buffer.Span));

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            Tunnel?.WriteAsync(buffer, cancellationToken) ?? base.WriteAsync(buffer, cancellationToken);

        protected override void Dispose(bool disposing)
        {
            Tunnel?.Dispose();
            base.Dispose(disposing);
        }
    }
}
