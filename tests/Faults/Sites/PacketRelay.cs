using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace ActorBroker.FaultHarness;

/// <summary>Delays and drops Ethernet frames between nodes, as netem does on kernels that have it. See packet(7).</summary>
internal sealed class PacketRelay
{
    public const string Interface = "relay";

    private const int PacketLevel = 263;
    private const int VirtioHeaderOption = 15;
    private const short IpProtocol = 0x0800;

    /// <summary>The header before each frame retains its pending checksum and segmentation.</summary>
    private const int VirtioHeaderSize = 10;

    /// <summary>The fifth byte of a hardware address selects the path, and the sixth is the node's id.</summary>
    private const int PathIndex = VirtioHeaderSize + 4;

    private const int EthernetHeaderSize = 14;
    private const int SourcePathIndex = PathIndex + 6;
    private const byte Direct = 1;
    private const byte Relayed = 2;
    private const byte FromRelay = 3;

    private readonly Socket socket = new(AddressFamily.Packet, SocketType.Raw, ProtocolType.Unspecified) { ReceiveBufferSize = 8 << 20 };
    private readonly BlockingCollection<(long ReceivedAt, byte[] Frame)> inFlight = [];

    public PacketRelay()
    {
        socket.SetRawSocketOption(PacketLevel, VirtioHeaderOption, BitConverter.GetBytes(1));
        socket.Bind(new InterfaceEndPoint());
        NetworkThread.Start(Receive);
        NetworkThread.Start(Forward);
    }

    /// <summary>Gets or sets the delay in each direction.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>Gets or sets the share of the frames that are dropped, from 0 to 1.</summary>
    public double Loss { get; set; }

    /// <summary>Gets or sets a rule that drops further packets; null for none.</summary>
    public Func<TcpPacket, bool>? Filter { get; set; }

    public long Forwarded { get; private set; }

    public long Dropped { get; private set; }

    /// <summary>Returns a node's own hardware address, or the one under which the relay accepts frames for it.</summary>
    public static string HardwareAddressOf(int id, bool isRelayed = false) => $"02:00:00:00:{(isRelayed ? Relayed : Direct):x2}:{id:x2}";

    private void Receive()
    {
        var buffer = new byte[1 << 17];
        while (true)
        {
            var frame = buffer.AsSpan(0, socket.Receive(buffer));
            if (frame[VirtioHeaderSize] != 2 || frame[PathIndex] != Relayed)
            {
                continue;
            }

            if (Random.Shared.NextDouble() < Loss || Filter?.Invoke(TcpPacket.Of(frame[(VirtioHeaderSize + EthernetHeaderSize)..])) == true)
            {
                Dropped++;
                continue;
            }

            // With the sender's own address, the bridge would learn that the sender is behind the relay's port.
            frame[SourcePathIndex] = FromRelay;
            frame[PathIndex] = Direct;
            inFlight.Add((Stopwatch.GetTimestamp(), frame.ToArray()));
        }
    }

    private void Forward()
    {
        foreach (var (receivedAt, frame) in inFlight.GetConsumingEnumerable())
        {
            // A sleep of 0 ms would give up the core for each frame of a backlog.
            if (Math.Round((Delay - Stopwatch.GetElapsedTime(receivedAt)).TotalMilliseconds) is > 0 and var remainingMs)
            {
                Thread.Sleep((int)remainingMs);
            }

            socket.Send(frame);
            Forwarded++;
        }
    }

    /// <summary>A <c>sockaddr_ll</c> for the IP packets of the relay's interface.</summary>
    private sealed class InterfaceEndPoint : EndPoint
    {
        public override AddressFamily AddressFamily => AddressFamily.Packet;

        public override SocketAddress Serialize()
        {
            var relay = NetworkInterface.GetAllNetworkInterfaces().Single(static one => one.Name == Interface);
            var address = new SocketAddress(AddressFamily.Packet, 20);
            BinaryPrimitives.WriteInt16BigEndian(address.Buffer.Span[2..], IpProtocol);
            BitConverter.TryWriteBytes(address.Buffer.Span[4..], relay.GetIPProperties().GetIPv4Properties().Index);
            return address;
        }
    }
}

/// <summary>A packet between two nodes, which are named by their ids.</summary>
internal readonly record struct TcpPacket(int From, int To, int ToPort, int Length)
{
    public static TcpPacket Of(ReadOnlySpan<byte> ip) =>
        new(ip[15], ip[19], BinaryPrimitives.ReadUInt16BigEndian(ip[((4 * (ip[0] & 0xf)) + 2)..]), ip.Length);
}
