using System.Buffers.Binary;
using System.Net.Sockets;
using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Amqp.Tests.Protocol;

internal sealed record RawFrame(AmqpFrameType Type, ushort Channel, byte[] Payload)
{
    public MethodId Method => Type == AmqpFrameType.Method ? (MethodId)BinaryPrimitives.ReadUInt32BigEndian(Payload) : 0;

    /// <summary>Gets a reader of the method's fields.</summary>
    public AmqpReader Fields => new(Payload.AsSpan(4));
}

/// <summary>A client that sends any frames, and reads only when it is told to.</summary>
internal sealed class RawAmqpClient(Stream stream) : IDisposable
{
    public static readonly byte[] ProtocolHeader = [.. "AMQP"u8, 0, 0, 9, 1];

    public Stream Stream => stream;

    /// <summary>Gets the frames that the next read or flush sends together.</summary>
    public AmqpWriter Output { get; } = new();

    public static async Task<RawAmqpClient> DialAsync(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync("127.0.0.1", port);
        return new(new NetworkStream(socket, ownsSocket: true));
    }

    /// <summary>Connects and opens channel 1.</summary>
    public static async Task<RawAmqpClient> OpenAsync(AmqpCluster cluster, ushort heartbeat = 0, uint frameBytes = 131_072)
    {
        var client = await DialAsync(cluster.Kafka.AmqpAddress.Port);
        await client.LoginAsync("PLAIN", "\0guest\0guest"u8.ToArray());
        await client.TuneAsync(heartbeat, frameBytes);
        return client;
    }

    public async Task LoginAsync(string mechanism, byte[] response)
    {
        await stream.WriteAsync(ProtocolHeader);
        await ExpectAsync(MethodId.ConnectionStart);
        Output.Method(0, MethodId.ConnectionStartOk).Table(FieldTable.Of(("capabilities", FieldTable.Of(("connection.blocked", true)))))
            .ShortString(mechanism).UInt32((uint)response.Length).Bytes(response).ShortString("en_US").End();
    }

    /// <summary>Sends the rest of the handshake without waiting for the responses, as some clients do.</summary>
    public async Task TuneAsync(ushort heartbeat = 0, uint frameBytes = 131_072)
    {
        Output.Method(0, MethodId.ConnectionTuneOk).UInt16(100).UInt32(frameBytes).UInt16(heartbeat).End();
        Output.Method(0, MethodId.ConnectionOpen).ShortString("/").ShortString("").Byte(0).End();
        OpenChannel(1);
        await ExpectAsync(MethodId.ConnectionTune, MethodId.ConnectionOpenOk, MethodId.ChannelOpenOk);
    }

    public void OpenChannel(ushort channel) => Output.Method(channel, MethodId.ChannelOpen).ShortString("").End();

    /// <summary>Starts a method whose first fields are the access ticket and a name.</summary>
    public AmqpWriter Named(MethodId method, string name, ushort channel = 1) => Output.Method(channel, method).UInt16(0).ShortString(name);

    public void Consume(string queue, bool autoAck) =>
        Named(MethodId.BasicConsume, queue).ShortString("").Byte(autoAck ? (byte)2 : (byte)0).Table(FieldTable.Empty).End();

    public void BeginPublish(string queue, ulong size, ushort channel = 1, bool mandatory = false)
    {
        Named(MethodId.BasicPublish, "", channel).ShortString(queue).Flag(mandatory).End();
        Output.Begin(AmqpFrameType.Header, channel).UInt16(60).UInt16(0).UInt64(size).UInt16(0).End();
    }

    public void Publish(string queue, byte[] body, bool mandatory = false)
    {
        BeginPublish(queue, (ulong)body.Length, 1, mandatory);
        Output.Begin(AmqpFrameType.Body, 1).Bytes(body).End();
    }

    public async Task FlushAsync()
    {
        while (Output.TryTake(out var segment))
        {
            await stream.WriteAsync(segment);
        }
    }

    /// <returns>Null if the server has closed the connection.</returns>
    public async Task<RawFrame?> ReadAsync()
    {
        await FlushAsync();
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        var header = new byte[AmqpFrame.HeaderBytes];
        if (await stream.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, deadline.Token) == 0)
        {
            return null;
        }

        var rest = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(3)) + 1];
        await stream.ReadExactlyAsync(rest, deadline.Token);
        Assert.Equal(0xCE, rest[^1]);
        return new((AmqpFrameType)header[0], BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(1)), rest[..^1]);
    }

    /// <summary>Requires the next methods, and returns the last. Other types of frame are skipped.</summary>
    public async Task<RawFrame> ExpectAsync(params MethodId[] methods)
    {
        RawFrame? frame = null;
        foreach (var method in methods)
        {
            do
            {
                frame = await ReadAsync();
            }
            while (frame is { Type: not AmqpFrameType.Method });

            Assert.True(method == frame?.Method, $"expected {method}, got {frame?.Method}: {RawText.Decode(frame?.Payload)}");
        }

        return frame!;
    }

    public async Task<(int Code, string Text)> ExpectCloseAsync(MethodId method = MethodId.ConnectionClose)
    {
        var fields = (await ExpectAsync(method)).Fields;
        return (fields.ReadUInt16(), fields.ReadShortString());
    }

    public void Dispose() => stream.Dispose();
}
