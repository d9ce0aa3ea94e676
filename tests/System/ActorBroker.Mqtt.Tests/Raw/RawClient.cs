using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Raw;

/// <summary>An MQTT client that sends only what a test tells it to. Every read has a deadline.</summary>
internal sealed class RawClient(Stream stream, int version) : IDisposable
{
    /// <summary>The deliveries that arrived while the client waited for a response.</summary>
    private readonly Queue<ServerPacket> deferred = [];
    private byte[] input = new byte[16 << 10];
    private int start;
    private int end;
    private int lastId = 1000;

    public ServerPacket ConnAck { get; private set; } = null!;

    public async Task SendAsync(params IEnumerable<byte[]> packets)
    {
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        await stream.WriteAsync(Join(packets), deadline.Token);
    }

    public async Task<int> LoginAsync(Login login)
    {
        await SendAsync(login.Encode());
        return (ConnAck = await ExpectAsync(Kind.ConnAck)).Code;
    }

    /// <summary>Returns the next packet; null if the server has closed the connection.</summary>
    public async Task<ServerPacket?> ReadAsync() => deferred.TryDequeue(out var packet) ? packet : await ReadFromStreamAsync();

    /// <summary>Returns the next packet, which must be of this kind.</summary>
    public async Task<ServerPacket> ExpectAsync(Kind kind) => Check(await ReadAsync(), kind);

    /// <summary>Expects the connection's end, in version 5 after DISCONNECT with one of the codes.</summary>
    public async Task ExpectClosedAsync(params int[] codes)
    {
        if (version == 5 && codes is not [])
        {
            Assert.Contains((await ExpectAsync(Kind.Disconnect)).Code, codes);
        }

        Assert.Null(await ReadAsync());
    }

    /// <summary>Sends a packet, and returns the response. Deliveries that arrive first are kept for later.</summary>
    public async Task<ServerPacket> CallAsync(byte[] request, Kind response)
    {
        await SendAsync(request);
        var packet = await ReadFromStreamAsync();
        for (; packet is { Kind: Kind.Publish or Kind.PubRel } && packet.Kind != response; packet = await ReadFromStreamAsync())
        {
            deferred.Enqueue(packet);
        }

        return Check(packet, response);
    }

    public Task PingAsync() => CallAsync(Ping, Kind.PingResp);

    public byte[] EncodeSubscribe(IEnumerable<(string Filter, int Options)> filters, params byte[][] properties) => Frame(
        0x82, Number(NextId()), Properties(version, properties), Join(
            filters.Select(static one => Join(Text(one.Filter), [(byte)one.Options]))));

    /// <summary>Returns the granted QoS or the error code.</summary>
    public async Task<int> TrySubscribeAsync(string filter, int options = 1, params byte[][] properties)
    {
        var response = await CallAsync(EncodeSubscribe([(filter, options)], properties), Kind.SubAck);
        Assert.Equal(lastId, response.Id);
        return Assert.Single(response.Rest);
    }

    /// <param name="options">The QoS, and the options of version 5.</param>
    public async Task SubscribeAsync(string filter, int options = 1, params byte[][] properties) =>
        Assert.Equal(options & 3, await TrySubscribeAsync(filter, options, properties));

    /// <summary>Returns the reason codes, which only version 5 has.</summary>
    public async Task<byte[]> UnsubscribeAsync(params string[] filters) =>
        (await CallAsync(Frame(0xA2, Number(NextId()), Properties(version), Join(filters.Select(Text))), Kind.UnsubAck)).Rest;

    /// <summary>Completes the message's exchange, and returns the code of PUBACK or PUBREC.</summary>
    public async Task<int> TryPublishAsync(Message message)
    {
        var id = NextId();
        if (message.Qos == 0)
        {
            await SendAsync(message.Encode(version));
            return 0;
        }

        var response = await CallAsync(message.Encode(version, id), message.Qos == 1 ? Kind.PubAck : Kind.PubRec);
        Assert.Equal(id, response.Id);
        if (message.Qos == 2 && response.Code < 0x80)
        {
            var completion = await CallAsync(Ack(Kind.PubRel, id), Kind.PubComp);
            Assert.Equal((id, 0), (completion.Id, completion.Code));
        }

        return response.Code;
    }

    public async Task PublishAsync(Message message) => Assert.InRange(await TryPublishAsync(message), 0, 0x10);

    public Task PublishAsync(string topic, string payload, int qos = 1, bool retain = false) =>
        PublishAsync(new(topic, payload, qos, retain));

    /// <summary>Publishes at QoS 1 with up to 500 messages in flight, and checks that the acknowledgements are in order.</summary>
    public async Task PublishAllAsync(IEnumerable<Message> messages)
    {
        foreach (var chunk in messages.Chunk(500))
        {
            await SendAsync(chunk.Select((message, index) => message.Encode(version, index + 1)));
            for (var id = 1; id <= chunk.Length; id++)
            {
                var response = await ExpectAsync(Kind.PubAck);
                Assert.True(response.Id == id && response.Code < 0x80, "PUBACK is out of order or reports an error");
            }
        }
    }

    /// <summary>Returns the next message, and acknowledges it.</summary>
    public async Task<ServerPacket> ReceiveAsync()
    {
        var message = await ExpectAsync(Kind.Publish);
        await AcknowledgeAsync(message);
        return message;
    }

    public async Task AcknowledgeAsync(ServerPacket message)
    {
        if (message.Qos == 2)
        {
            Assert.Equal(message.Id, (await CallAsync(Ack(Kind.PubRec, message.Id), Kind.PubRel)).Id);
        }

        if (message.Qos > 0)
        {
            await SendAsync(Ack(message.Qos == 1 ? Kind.PubAck : Kind.PubComp, message.Id));
        }
    }

    public async Task<List<ServerPacket>> ReceiveAsync(int count)
    {
        var (messages, acks) = (new List<ServerPacket>(), new List<byte[]>());
        while (messages.Count < count)
        {
            var message = await ExpectAsync(Kind.Publish);
            messages.Add(message);
            if (message.Qos == 1)
            {
                acks.Add(Ack(Kind.PubAck, message.Id));
            }
            else
            {
                await AcknowledgeAsync(message);
            }

            // One write acknowledges all messages that have arrived.
            if (acks is not [] && (start == end || messages.Count == count))
            {
                await SendAsync(acks);
                acks.Clear();
            }
        }

        return messages;
    }

    /// <summary>Returns the messages before a marker that the client sends to itself. All must be in one Kafka partition.</summary>
    public async Task<List<ServerPacket>> DrainAsync()
    {
        var marker = MqttCluster.UniqueName("$marker/");
        await SubscribeAsync(marker, 0);
        await PublishAsync(marker, "");
        List<ServerPacket> messages = [];
        while (await ReceiveAsync() is var message && message.Topic != marker)
        {
            messages.Add(message);
        }

        await UnsubscribeAsync(marker);
        return messages;
    }

    /// <summary>Returns the payloads of <see cref="DrainAsync"/>, separated by spaces.</summary>
    public async Task<string> DrainTextAsync() => string.Join(' ', (await DrainAsync()).Select(static message => message.Payload));

    /// <summary>Sends DISCONNECT, and waits until the server has closed the connection.</summary>
    public async Task DisconnectAsync(int code = 0, params byte[][] properties)
    {
        await SendAsync(version == 5 ? Frame(0xE0, [(byte)code], Properties(5, properties)) : Frame(0xE0));
        while (await ReadAsync() is { } packet)
        {
            Assert.NotEqual(Kind.Disconnect, packet.Kind);
        }
    }

    /// <summary>Closes the connection without DISCONNECT.</summary>
    public void Dispose() => stream.Dispose();

    private static ServerPacket Check(ServerPacket? packet, Kind kind)
    {
        if (packet?.Kind != kind)
        {
            Assert.Fail($"expected {kind}, but got {packet?.ToString() ?? "the end of the connection"}");
        }

        return packet;
    }

    private int NextId() => lastId = (lastId % ushort.MaxValue) + 1;

    private async Task<ServerPacket?> ReadFromStreamAsync()
    {
        if (!await FillAsync(1))
        {
            return null;
        }

        var (header, length) = (1, 0);
        do
        {
            Assert.True(await FillAsync(++header), "the connection ends within a header");
            length |= (input[start + header - 1] & 127) << (7 * (header - 2));
        }
        while (input[start + header - 1] >= 128);

        Assert.True(await FillAsync(header + length), "the connection ends within a packet");
        var (first, body) = (input[start], input[(start + header)..(start += header + length)]);
        return new(first, body, version);
    }

    /// <summary>Returns false if the connection ends before the buffer has this many bytes.</summary>
    private async ValueTask<bool> FillAsync(int count)
    {
        if (end - start < count)
        {
            var target = count > input.Length ? new byte[count] : input;
            input.AsSpan(start..end).CopyTo(target);
            (input, start, end) = (target, 0, end - start);
            using var deadline = new CancellationTokenSource(Eventually.Deadline);
            try
            {
                end += await stream.ReadAtLeastAsync(input.AsMemory(end), count - end, throwOnEndOfStream: false, deadline.Token);
            }
            catch (IOException)
            {
                return false;
            }
        }

        return end - start >= count;
    }
}
