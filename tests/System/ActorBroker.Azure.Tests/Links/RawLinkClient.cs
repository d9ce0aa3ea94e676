using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Azure.Wire;
using Amqp;
using Amqp.Framing;
using Amqp.Sasl;
using Amqp.Types;

namespace ActorBroker.Azure.Tests.Links;

/// <summary>Writes and reads single frames on one session, for what no library sends.</summary>
internal sealed class RawLinkClient : IDisposable
{
    private readonly TcpClient socket = new() { NoDelay = true };
    private uint handles;
    private uint deliveries;

    public NetworkStream Stream => socket.GetStream();

    /// <summary>Gets the payload of the last frame that was read.</summary>
    public byte[] Payload { get; private set; } = [];

    /// <summary>Connects, and begins a session.</summary>
    /// <param name="logsIn">Whether to log in with a key; otherwise the connection has no SASL layer.</param>
    public static async Task<RawLinkClient> OpenAsync(int port, bool logsIn = true, Open? open = null, uint window = 100_000)
    {
        var client = await DialAsync(port, logsIn);
        if (logsIn)
        {
            Assert.Equal(
                SaslCode.Ok, await client.LoginAsync("PLAIN", $"\0{AzureCluster.Admin}\0{AzureCluster.KeyOf(AzureCluster.Admin)}"));
            await client.GreetAsync(usesSasl: false);
        }

        await client.SendAsync(open ?? new Open { ContainerId = "raw" });
        await client.SendAsync(new Begin { NextOutgoingId = 0, IncomingWindow = window, OutgoingWindow = 100_000 });
        await client.ExpectAsync<Begin>();
        return client;
    }

    public static async Task<RawLinkClient> DialAsync(int port, bool usesSasl)
    {
        var client = new RawLinkClient();
        await client.socket.ConnectAsync(IPAddress.Loopback, port);
        await client.GreetAsync(usesSasl);
        return client;
    }

    public static byte[] Encode(Message message) => message.Encode() is var buffer ? buffer.Buffer[buffer.Offset..buffer.WritePos] : [];

    public static byte[] FrameOf(byte[] body, byte type = 0)
    {
        byte[] frame = [0, 0, 0, 0, 2, type, 0, 0, .. body];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length);
        return frame;
    }

    public async Task<SaslCode> LoginAsync(string mechanism, string response)
    {
        await SendAsync(new SaslInit { Mechanism = mechanism, InitialResponse = System.Text.Encoding.UTF8.GetBytes(response) }, type: 1);
        return (await ExpectAsync<SaslOutcome>()).Code;
    }

    public async Task SendAsync(DescribedList performative, byte[]? payload = null, byte type = 0)
    {
        var buffer = new ByteBuffer(256, autoGrow: true);
        performative.Encode(buffer);
        await Stream.WriteAsync(FrameOf([.. buffer.Written(), .. payload ?? []], type));
    }

    /// <summary>Reads a frame. Its performative is null if it is a heartbeat.</summary>
    public async Task<object?> ReadAsync()
    {
        using var timeout = new CancellationTokenSource(Eventually.Deadline);
        var header = new byte[8];
        await Stream.ReadExactlyAsync(header, timeout.Token);
        var body = new byte[BinaryPrimitives.ReadInt32BigEndian(header) - header.Length];
        await Stream.ReadExactlyAsync(body, timeout.Token);
        var length = 0;
        var performative = body is [] ? null : TypeCodec.Decode(body, out length);
        Assert.False(performative is Attach { Properties: null }, "Python's SDKs fail at an attach without properties.");
        Payload = body[length..];
        AssertAllFields(body.AsSpan(0, length));
        return performative;
    }

    /// <summary>Skips to a frame of a type. It fails at a frame that ends something, or at a transfer.</summary>
    public async Task<T> ExpectAsync<T>()
    {
        while (true)
        {
            var frame = await ReadAsync();
            if (frame is T expected)
            {
                return expected;
            }

            Assert.False(frame is Close or End or Detach or Transfer, $"Expected {typeof(T).Name}, but got {frame}.");
        }
    }

    /// <summary>Sends an attach, and returns its handle without waiting.</summary>
    public async Task<uint> AttachAsync(string? address, bool receives, Action<Attach>? configure = null)
    {
        var attach = new Attach
        {
            LinkName = $"link-{handles}", Handle = handles++, Role = receives, InitialDeliveryCount = 0,
            Source = new Source { Address = receives ? address : "client" },
                Target = new Target { Address = receives ? "client" : address },
        };
        configure?.Invoke(attach);
        await SendAsync(attach);
        return attach.Handle;
    }

    /// <summary>Attaches a sender, and waits for its credit.</summary>
    public async Task<uint> OpenSenderAsync(string? address)
    {
        var handle = await AttachAsync(address, receives: false);
        await ExpectAsync<Attach>();
        await ExpectAsync<Flow>();
        return handle;
    }

    public Task GrantAsync(uint handle, uint credit, uint count = 0, bool drains = false, uint received = 0, uint window = 100_000) =>
        SendAsync(new Flow
    {
        NextIncomingId = received, IncomingWindow = window, NextOutgoingId = deliveries, OutgoingWindow = 100_000, Handle = handle,
        DeliveryCount = count, LinkCredit = credit, Drain = drains,
    });

    public Transfer NextTransfer(uint handle) => new() { Handle = handle, DeliveryId = deliveries++, DeliveryTag = [1], MessageFormat = 0 };

    /// <summary>Sends a delivery, and returns the condition with which it is rejected; null if it is accepted.</summary>
    public async Task<string?> DeliverAsync(uint handle, byte[] payload)
    {
        await SendAsync(NextTransfer(handle), payload);
        return ((await ExpectAsync<Dispose>()).State as Rejected)?.Error.Condition;
    }

    /// <summary>Attaches to a node, and returns a function that sends it a request and waits for the response.</summary>
    public async Task<Func<Map, object?, Task<Message>>> OpenRequestsAsync(string node)
    {
        var sender = await OpenSenderAsync(node);
        await GrantAsync(await AttachAsync(node, receives: true), 1000);
        await ExpectAsync<Attach>();
        return async (properties, body) =>
        {
            var request = new Message(body) { Properties = new() { MessageId = "id" }, ApplicationProperties = new() };
            properties.ToList().ForEach(property => request.ApplicationProperties[property.Key] = property.Value);
            await SendAsync(NextTransfer(sender), Encode(request));
            await ExpectAsync<Transfer>();
            return Message.Decode(new(Payload, 0, Payload.Length, Payload.Length));
        };
    }

    public void Dispose() => socket.Dispose();

    /// <summary>Python's SDKs fail at a performative whose last fields are omitted.</summary>
    private static void AssertAllFields(ReadOnlySpan<byte> performative)
    {
        var parts = new EncodedValue(performative).Items;
        var missing = KnownDescriptors.FieldCountOf(parts.Next()) ?? 0;
        for (var fields = parts.Next().Items; !fields.IsEnd; fields.Next())
        {
            missing--;
        }

        Assert.Equal(0, missing);
    }

    private async Task GreetAsync(bool usesSasl)
    {
        byte[] header = [.. "AMQP"u8, usesSasl ? (byte)3 : (byte)0, 1, 0, 0];
        var response = new byte[header.Length];
        await Stream.WriteAsync(header);
        await Stream.ReadExactlyAsync(response);
        Assert.Equal(header, response);
    }
}
