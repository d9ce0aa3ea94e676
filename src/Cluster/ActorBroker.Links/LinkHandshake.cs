using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Network.Tls;

namespace ActorBroker.Links;

/// <summary>Who is at the other end of a connection, as it has proved.</summary>
/// <param name="CreditBytes">Payload that it takes at first.</param>
internal readonly record struct LinkIdentity(NodeId Node, LinkIncarnation Incarnation, int CreditBytes);

/// <summary>One end does not accept the other.</summary>
/// <param name="node">As far as it is known.</param>
internal sealed class LinkRefusedException(NodeId node, string reason) : IOException(reason)
{
    public NodeId Node => node;
}

/// <summary>
/// What both ends say before anything else. The one that connects says hello with a nonce, the other answers with a nonce of its own; then the first proves that it knows the cookie, by an
/// HMAC of all that was said, and after it the other: a stranger who connects hears nothing by which it could try cookies at leisure. Whoever does not accept the other says why, in a frame of its
/// own, and closes. Nothing else is read before.
/// On an encrypted link all of this is said over TLS, and who does not like the other's certificate says that first.
/// Version 0.1.0 of ActorBroker speaks version 1 of the protocol, in which the end that accepted proves itself first. It is spoken as long as nodes of that version may be there.
/// </summary>
/// <param name="isFirstSpoken">Whether version 1 is spoken, which may not be known yet. Without it, it is not.</param>
internal sealed class LinkHandshake(LinkOptions options, Func<bool?>? isFirstSpoken = null)
{
    private const uint Magic = 0x4B4E4C41; // "ALNK"
    private const uint TunnelMagic = 0x4E555441; // "ATUN"
    private const int MaxTunnelHeader = 64 * 1024;
    private const short First = 1;
    private const short Second = 2;
    private const int NonceBytes = 16;
    private const int ProofBytes = 32;
    private const int MaxFrame = 1024;
    private const int HelloBytes = 4 + 2 + 4 + IdentityBytes;
    private const int IdentityBytes = 4 + 8 + 16 + 4 + NonceBytes;
    private const byte HelloKind = (byte)'H';
    private const byte ChallengeKind = (byte)'C';
    private const byte ProofKind = (byte)'V';
    private const byte AcceptedKind = (byte)'O';
    private const byte TunnelKind = (byte)'T';
    private const byte RefusalKind = (byte)'X';
    private const string OtherCookie = "its cookie does not match: give all nodes the same actorbroker.cluster.cookie";

    private bool? IsFirstSpoken => isFirstSpoken is null ? false : isFirstSpoken();

    /// <summary>On a connection that this node made.</summary>
    /// <param name="tunnelHeader">The header of a tunnel; null for a replication link.</param>
    /// <exception cref="LinkRefusedException">One end does not accept the other.</exception>
    /// <exception cref="IOException">The connection ended, or the other end said nothing in time.</exception>
    public (LinkTransport Transport, LinkIdentity Peer) Greet(Socket socket, NodeId expected, byte[]? tunnelHeader = null)
    {
        var clock = new HandshakeClock(socket, options.HandshakeLimit);
        var (transport, flaw) = options.Tls is { Dials: true } ? Encrypt(socket, clock, isDialler: true) : (new LinkTransport(socket), null);
        var wire = new Wire(transport, clock, expected);
        flaw ??= tunnelHeader is null ? null : TunnelProblemOf(transport);
        if (flaw is not null)
        {
            throw wire.Refuse(flaw);
        }

        var version = IsFirstSpoken == true && tunnelHeader is null ? First : Second;
        var hello = Hello(tunnelHeader is null ? Magic : TunnelMagic, expected, version);
        wire.Write(HelloKind, hello);
        var challenge = wire.Read(ChallengeKind, ChallengeBytes(version), ChallengeBytes(version));
        var (identity, early) = (challenge[..IdentityBytes], challenge[IdentityBytes..]);
        var peer = ReadIdentity(identity);
        if (peer.Node != expected)
        {
            throw wire.Refuse($"node {peer.Node} is at the address of node {expected}");
        }

        // The end that proves itself first chooses the cookie, and the other end responds with the same cookie.
        var cookie = version == First ? ProvenCookie("server", hello, identity, early) ?? throw wire.Refuse(OtherCookie) : options.Cookie;
        wire.Write(ProofKind, Proof(cookie, "client", hello, identity));
        var late = wire.Read(AcceptedKind, ProofBytes - early.Length, ProofBytes - early.Length);
        if (version != First && ProvenCookie("server", hello, identity, late) != cookie)
        {
            throw wire.Refuse(OtherCookie);
        }

        if (tunnelHeader is not null)
        {
            wire.Write(TunnelKind, tunnelHeader);
        }

        return (transport, peer);
    }

    /// <summary>On a connection that was accepted.</summary>
    /// <param name="problem">Says why this node does not want it, or null.</param>
    /// <exception cref="LinkRefusedException">One end does not accept the other.</exception>
    /// <exception cref="IOException">The connection ended, or the other end said nothing in time.</exception>
    public (LinkTransport Transport, LinkIdentity Peer) Answer(Socket socket, Func<LinkIdentity, string?> problem, out LinkTunnel? tunnel)
    {
        var clock = new HandshakeClock(socket, options.HandshakeLimit);
        var (transport, flaw) = options.Tls is null ? (new LinkTransport(socket), null) : Take(socket, clock);
        var wire = new Wire(transport, clock, NodeId.None);
        var hello = flaw is null ? wire.Read(HelloKind, HelloBytes, HelloBytes + 255) : throw wire.RefuseNext(flaw);
        var (peer, version) = ReadHello(wire, hello);
        var own = new byte[IdentityBytes];
        WriteIdentity(own);
        wire.Write(ChallengeKind, version == First ? [.. own, .. Proof(options.Cookie, "server", hello, own)] : own);
        var cookie = ProvenCookie("client", hello, own, wire.Read(ProofKind, ProofBytes, ProofBytes)) ?? throw wire.Refuse(OtherCookie);
        if ((problem(peer) ?? (IsTunnel(hello) ? TunnelProblemOf(transport) : null)) is { } reason)
        {
            throw wire.Refuse(reason);
        }

        wire.Write(AcceptedKind, version == First ? [] : Proof(cookie, "server", hello, own));
        tunnel = IsTunnel(hello) ? new LinkTunnel(transport, wire.Read(TunnelKind, 1, MaxTunnelHeader), IsAuthenticated(transport)) : null;
        return (transport, peer);
    }

    private static bool IsTunnel(ReadOnlySpan<byte> hello) =>
        BinaryPrimitives.ReadUInt32LittleEndian(hello) == TunnelMagic && BinaryPrimitives.ReadInt16LittleEndian(hello[4..]) != First;

    private bool IsAuthenticated(LinkTransport transport) => options.Cookie.Length > 0 || transport is EncryptedTransport;

    private string? TunnelProblemOf(LinkTransport transport) => options.AllowsUnauthenticatedTunnels || IsAuthenticated(transport)
        ? null
        : "only an authenticated node may act for a user: set cluster.cookie or cluster.tls on all nodes";

    /// <summary>In a method of its own, so that nodes without TLS do not load it.</summary>
    private (LinkTransport Transport, string? Flaw) Encrypt(Socket socket, HandshakeClock clock, bool isDialler) => EncryptedTransport.Open(socket, options.Tls!, clock, isDialler);

    /// <summary>Whether a connection that was accepted is encrypted, its first byte tells.</summary>
    private (LinkTransport Transport, string? Flaw) Take(Socket socket, HandshakeClock clock)
    {
        Span<byte> first = stackalloc byte[1];
        clock.Bound();
        if (socket.Receive(first, SocketFlags.Peek) == 0)
        {
            throw new IOException("the connection closed during the handshake");
        }

        return first[0] == PeerTls.FirstByte
            ? Encrypt(socket, clock, isDialler: false)
            : (new LinkTransport(socket),
                options.Tls!.TakesPlain
                    ? null
                    : "it is not encrypted, but this cluster requires encrypted links (actorbroker.cluster.tls)");
    }

    private static int ChallengeBytes(short version) => version == First ? IdentityBytes + ProofBytes : IdentityBytes;

    private byte[] Hello(uint magic, NodeId expected, short version)
    {
        var cluster = Encoding.UTF8.GetBytes(options.ClusterId);
        var hello = new byte[HelloBytes + cluster.Length];
        BinaryPrimitives.WriteUInt32LittleEndian(hello, magic);
        BinaryPrimitives.WriteInt16LittleEndian(hello.AsSpan(4), version);
        BinaryPrimitives.WriteInt32LittleEndian(hello.AsSpan(6), expected.Value);
        WriteIdentity(hello.AsSpan(10));
        cluster.CopyTo(hello, HelloBytes);
        return hello;
    }

    private (LinkIdentity Peer, short Version) ReadHello(Wire wire, byte[] hello)
    {
        if (BinaryPrimitives.ReadUInt32LittleEndian(hello) != Magic && !IsTunnel(hello))
        {
            throw wire.Refuse("it does not use the link protocol");
        }

        var version = BinaryPrimitives.ReadInt16LittleEndian(hello.AsSpan(4));
        var wanted = new NodeId(BinaryPrimitives.ReadInt32LittleEndian(hello.AsSpan(6)));
        var peer = ReadIdentity(hello.AsSpan(10));
        wire.Peer = peer.Node;
        var cluster = Encoding.UTF8.GetString(hello, HelloBytes, hello.Length - HelloBytes);
        if (ProblemOf(version) is { } problem)
        {
            throw wire.Refuse(problem);
        }

        if (cluster != options.ClusterId)
        {
            throw wire.Refuse($"it belongs to cluster '{cluster}', but this node belongs to '{options.ClusterId}'");
        }

        if (wanted != options.Node)
        {
            throw wire.Refuse($"it expects node {wanted}, but this is node {options.Node}");
        }

        return peer.Node == options.Node
            ? throw wire.Refuse($"another process claims to be node {options.Node}, which is this node's id")
            : (peer, version);
    }

    private string? ProblemOf(short version) => (version, IsFirstSpoken) switch
    {
        (Second, _) or (First, true) => null,
        (First, false) =>
            "it runs version 0.1.0 of ActorBroker, which this cluster no longer supports: upgrade it to the version that the other "
            + "nodes run",
        (First, null) => throw new IOException("this node is starting and has no cluster metadata yet"), // nothing is said of it: the other end tries again
        _ => $"it uses version {version} of the link protocol, but this node uses version {Second}",
    };

    private void WriteIdentity(Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt32LittleEndian(bytes, options.Node.Value);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[4..], options.Incarnation.StartedAtMs);
        options.Incarnation.Id.TryWriteBytes(bytes[12..]);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[28..], options.CreditBytes);
        RandomNumberGenerator.Fill(bytes.Slice(32, NonceBytes));
    }

    private static LinkIdentity ReadIdentity(ReadOnlySpan<byte> bytes) => new(
        new NodeId(BinaryPrimitives.ReadInt32LittleEndian(bytes)),
        new LinkIncarnation(BinaryPrimitives.ReadInt64LittleEndian(bytes[4..]), new Guid(bytes.Slice(12, 16))),
        Math.Max(0, BinaryPrimitives.ReadInt32LittleEndian(bytes[28..])));

    private static byte[] Proof(string cookie, string role, ReadOnlySpan<byte> hello, ReadOnlySpan<byte> identity) =>
        HMACSHA256.HashData(Encoding.UTF8.GetBytes(cookie), (byte[])[.. Encoding.ASCII.GetBytes(role), .. hello, .. identity]);

    /// <summary>Returns the cookie that a proof was made with, or null if this node accepts no such cookie.</summary>
    private string? ProvenCookie(string role, byte[] hello, byte[] identity, byte[] proof)
    {
        string[] accepted = options.AlternateCookie.Length == 0 ? [options.Cookie] : [options.Cookie, options.AlternateCookie];
        return Array.Find(accepted, cookie => CryptographicOperations.FixedTimeEquals(Proof(cookie, role, hello, identity), proof));
    }

    /// <summary>Frames of the handshake, all of them within one limit of time.</summary>
    private sealed class Wire(LinkTransport transport, HandshakeClock clock, NodeId peer)
    {
        public NodeId Peer { get; set; } = peer;

        public void Write(byte kind, ReadOnlySpan<byte> body)
        {
            var frame = new byte[5 + body.Length];
            BinaryPrimitives.WriteInt32LittleEndian(frame, 1 + body.Length);
            frame[4] = kind;
            body.CopyTo(frame.AsSpan(5));
            clock.Bound();
            transport.SendAll([frame]);
        }

        public byte[] Read(byte kind, int least, int most)
        {
            var head = new byte[5];
            Fill(head);
            var length = BinaryPrimitives.ReadInt32LittleEndian(head) - 1;
            if (length < 0 || length > Math.Max(MaxFrame, most))
            {
                if (head[0] == PeerTls.FirstByte)
                {
                    // The whole record is read, or closing would take away what is said here.
                    Fill(new byte[BinaryPrimitives.ReadUInt16BigEndian(head.AsSpan(3))]);
                    throw Refuse(
                        "it is encrypted, but this node does not accept encrypted links: check actorbroker.cluster.tls.mode on both nodes");
                }

                throw new LinkProtocolException("it does not use the link protocol");
            }

            var body = new byte[length];
            Fill(body);
            if (head[4] == RefusalKind)
            {
                throw new LinkRefusedException(Peer, $"the peer rejected it: {Encoding.UTF8.GetString(body)}");
            }

            return head[4] == kind && length >= least && length <= most ? body : throw Refuse("it does not use the link protocol");
        }

        /// <summary>Tells the other end; it may hear it or not.</summary>
        public LinkRefusedException Refuse(string reason)
        {
            try
            {
                var text = Encoding.UTF8.GetBytes(reason);
                Write(RefusalKind, text.AsSpan(0, Math.Min(text.Length, MaxFrame)));
            }
            catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException)
            {
                // It has gone already.
            }

            return new LinkRefusedException(Peer, reason);
        }

        /// <summary>Refuses once the other end has said something: what is not read when a connection is closed may take away what was sent.</summary>
        public LinkRefusedException RefuseNext(string reason)
        {
            try
            {
                Read(HelloKind, 0, MaxFrame);
            }
            catch (LinkRefusedException)
            {
                // It refuses this end as well.
            }

            return Refuse(reason);
        }

        private void Fill(Memory<byte> bytes)
        {
            while (!bytes.IsEmpty)
            {
                clock.Bound();
                var received = transport.Receive(bytes);
                if (received == 0)
                {
                    throw new IOException("the connection closed during the handshake");
                }

                bytes = bytes[received..];
            }
        }
    }
}
