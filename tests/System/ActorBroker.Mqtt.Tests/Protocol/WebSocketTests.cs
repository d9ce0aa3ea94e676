using System.Net;
using System.Net.WebSockets;
using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Protocol;

[Collection(nameof(MqttClusters))]
public sealed class WebSocketTests(MqttClusters clusters) : RawTest(clusters.Single)
{
    [Theory]
    [InlineData(1, true)]
    [InlineData(7, false)]
    [InlineData(100_000, true)]
    public async Task Packets_need_not_align_with_messages_or_frames(int chunkBytes, bool endsMessages)
    {
        using var socket = await OpenAsync();
        var (client, payload) = (ClientOf(socket), new string('p', 300));
        var bytes = Join(new Login().Encode(), client.EncodeSubscribe([(Topic, 0)]), new Message(Topic, payload, 0).Encode(5));

        foreach (var chunk in bytes.Chunk(chunkBytes).Prepend([]))
        {
            await socket.SendAsync(chunk, WebSocketMessageType.Binary, endsMessages, default);
        }

        await client.ExpectAsync(Kind.ConnAck);
        await client.ExpectAsync(Kind.SubAck);
        Assert.Equal(("mqtt", payload), (socket.SubProtocol, (await client.ReceiveAsync()).Payload));
    }

    [Theory]
    [InlineData(WebSocketMessageType.Text)]
    [InlineData(WebSocketMessageType.Close)]
    public async Task A_text_or_close_frame_ends_the_connection_abnormally(WebSocketMessageType type)
    {
        using var socket = await OpenAsync();
        var (witness, client) = (await SubscriberAsync(Topic), ClientOf(socket));
        await client.LoginAsync(new() { Will = new(Topic, "will") });

        // The PUBLISH packet is also valid UTF-8.
        await (type == WebSocketMessageType.Text
            ? socket.SendAsync(new Message(Topic, "text", 0).Encode(5), type, true, default)
            : socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, default));

        await client.ExpectClosedAsync();
        Assert.Equal("will", (await witness.ReceiveAsync()).Payload);
    }

    [Fact]
    public async Task An_error_is_reported_before_the_close_frame()
    {
        using var socket = await OpenAsync();
        var client = ClientOf(socket);
        await client.LoginAsync(new());

        await client.SendAsync(Hex("C1 00"));

        await client.ExpectClosedAsync(0x81);
    }

    [Fact]
    public async Task Another_subprotocol_or_a_plain_request_is_rejected()
    {
        using var socket = await OpenAsync("chat");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        using var response = await http.GetAsync(new UriBuilder(Kafka.MqttWebSocketAddress) { Scheme = "http" }.Uri);

        Assert.Equal((HttpStatusCode.BadRequest, HttpStatusCode.UpgradeRequired), (socket.HttpStatusCode, response.StatusCode));
    }

    [Fact]
    public async Task Only_pages_of_the_listed_origins_may_connect()
    {
        await StartAsync("websocket-origins=https://app.example.com");

        foreach (var (origin, status) in new[]
        {
            ("https://app.example.com", 101), (null, 101), ("https://app.example.com.other.example", 403), ("http://app.example.com", 403),
            ("null", 403),
        })
        {
            using var socket = await OpenAsync(origin: origin);
            Assert.Equal((origin, status), (origin, (int)socket.HttpStatusCode));
        }
    }

    private RawClient ClientOf(WebSocket socket) => Adopt(WebSocketStream.Create(socket, WebSocketMessageType.Binary), 5);

    /// <summary>A rejected socket is returned too, with its HTTP status.</summary>
    private async Task<ClientWebSocket> OpenAsync(string protocol = "mqtt", string? origin = null)
    {
        var socket = new ClientWebSocket { Options = { CollectHttpResponseDetails = true, Proxy = null } };
        socket.Options.AddSubProtocol("other");
        socket.Options.AddSubProtocol(protocol);
        if (origin is not null)
        {
            socket.Options.SetRequestHeader("Origin", origin);
        }

        await Record.ExceptionAsync(() => socket.ConnectAsync(Kafka.MqttWebSocketAddress, default).WaitAsync(Eventually.Deadline));
        return socket;
    }
}
