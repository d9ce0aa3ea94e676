using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace ActorBroker.MqttLoad;

/// <summary>A client on 127.0.0.1. It acknowledges deliveries, and sends all responses to one read in one write.</summary>
internal class Connection
{
    private readonly int index;
    private readonly byte[] connect;
    private readonly List<byte> output = [];
    private byte[] partialPacket = [];
    private int socket = -1;
    private bool isBlocked;

    public Connection(EventLoop loop, byte[] connect)
    {
        (Loop, this.connect) = (loop, connect);
        index = loop.Register(this);
    }

    /// <summary>Gets the SUBSCRIBE packet for a new session, if any.</summary>
    public byte[]? Subscription { get; init; }

    /// <summary>Gets whether the client is connected and has its subscription.</summary>
    public bool IsReady { get; private set; }

    protected EventLoop Loop { get; }

    public void Open(int port)
    {
        socket = Libc.Check(Libc.Socket(Libc.Inet, Libc.NonBlockingStream, 0), "socket");
        Libc.Check(Libc.SetOption(socket, Libc.Tcp, Libc.NoDelay, 1, sizeof(int)), "setsockopt");
        ReadOnlySpan<byte> address = [Libc.Inet, 0, (byte)(port >> 8), (byte)port, 127, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0];
        if (Libc.Connect(socket, address, address.Length) < 0 && Marshal.GetLastPInvokeError() != Libc.InProgress)
        {
            Close(Marshal.GetLastPInvokeErrorMessage());
            return;
        }

        Loop.Watch(Libc.EpollAdd, socket, index, Libc.Readable);
        Write(connect);
        Flush();
    }

    public void Close(string reason)
    {
        Libc.Check(Libc.Close(socket), "close");
        (socket, partialPacket, isBlocked, IsReady) = (-1, [], false, false);
        output.Clear();
        OnClosed(reason);
    }

    public void Write(ReadOnlySpan<byte> packet) => output.AddRange(packet);

    public void Flush()
    {
        if (socket < 0 || output.Count == 0)
        {
            return;
        }

        var sent = (int)Libc.Send(socket, CollectionsMarshal.AsSpan(output), output.Count, Libc.NoSignal);
        if (sent < 0 && Marshal.GetLastPInvokeError() != Libc.Again)
        {
            Close(Marshal.GetLastPInvokeErrorMessage());
            return;
        }

        output.RemoveRange(0, Math.Max(sent, 0));
        if (isBlocked != (output.Count > 0))
        {
            isBlocked = !isBlocked;
            Loop.Watch(Libc.EpollModify, socket, index, Libc.Readable | (isBlocked ? Libc.Writable : 0));
        }
    }

    public void Serve(uint events, Span<byte> buffer)
    {
        if (socket >= 0 && events != Libc.Writable)
        {
            Read(buffer);
        }

        Flush();
    }

    protected virtual void OnConnected(bool isSessionPresent)
    {
    }

    protected virtual void OnAcknowledged(int packetId) => throw new InvalidDataException("Received a PUBACK without a PUBLISH.");

    protected virtual void OnMessage(int qos, ReadOnlySpan<byte> payload) =>
        throw new InvalidDataException("Received an unexpected message.");

    protected virtual void OnClosed(string reason) => throw new IOException($"Client {index} was disconnected: {reason}.");

    private void Read(Span<byte> buffer)
    {
        partialPacket.CopyTo(buffer);
        var count = (int)Libc.Receive(socket, buffer[partialPacket.Length..], buffer.Length - partialPacket.Length, 0);
        if (count <= 0)
        {
            if (count == 0 || Marshal.GetLastPInvokeError() != Libc.Again)
            {
                Close(count == 0 ? "the broker closed the connection" : Marshal.GetLastPInvokeErrorMessage());
            }

            return;
        }

        var bytes = buffer[..(partialPacket.Length + count)];
        while (socket >= 0 && Packets.TryFindBody(bytes, out var start, out var length))
        {
            Dispatch(bytes[0], bytes.Slice(start, length));
            bytes = bytes[(start + length)..];
        }

        partialPacket = socket < 0 ? [] : bytes.ToArray();
    }

    private void Dispatch(byte header, ReadOnlySpan<byte> body)
    {
        switch (header >> 4)
        {
            case Packets.Publish:
                var (qos, afterTopic) = ((header >> 1) & 3, 2 + BinaryPrimitives.ReadUInt16BigEndian(body));
                if (qos > 0)
                {
                    Write([Packets.PubAck << 4, 2, body[afterTopic], body[afterTopic + 1]]);
                }

                OnMessage(qos, body[(afterTopic + (qos > 0 ? 2 : 0))..]);
                break;
            case Packets.PubAck:
                OnAcknowledged(BinaryPrimitives.ReadUInt16BigEndian(body));
                break;
            case Packets.ConnAck when body[1] != 0:
                Close($"CONNACK has the return code {body[1]}");
                break;
            case Packets.ConnAck:
                var isSessionPresent = body[0] == 1;
                IsReady = isSessionPresent || Subscription is null;
                Write(IsReady ? [] : Subscription);
                OnConnected(isSessionPresent);
                break;
            case Packets.SubAck when Subscription is [.., var requested] && body[2] == requested:
                IsReady = true;
                break;
            default:
                throw new InvalidDataException($"Received the unexpected packet {header:X2} {Convert.ToHexString(body)}.");
        }
    }
}
