using System.Net;
using System.Net.WebSockets;
using ActorBroker.Azure.Tests.Administration;
using ActorBroker.Azure.Tests.ServiceBus;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Producer;
using Azure.Messaging.ServiceBus;

namespace ActorBroker.Azure.Tests.Links;

[Collection(nameof(AzureClusters))]
public sealed class WebSocketTests(AzureClusters clusters)
{
    [Fact]
    public async Task The_sdk_sends_and_settles_large_messages()
    {
        var (queue, body) = (await clusters.Single.CreateAsync(), new string('x', 700_000));
        await using var client = clusters.Single.CreateClient(configure: options =>
            (options.TransportType, options.WebProxy) = (ServiceBusTransportType.AmqpWebSockets, new WebProxy()));

        await client.SendAsync(queue, body, "second");
        var receiver = client.CreateReceiver(queue);
        var received = await receiver.NextAsync();
        await receiver.CompleteMessageAsync(received);

        Assert.Equal(body, $"{received.Body}");
        Assert.Equal(["second"], await client.PeekAsync(queue));
    }

    [Fact]
    public async Task Event_hubs_use_the_same_transport()
    {
        var hub = AzureCluster.UniqueName();
        await clusters.Single.Kafka.Admin.CreateTopicsAsync([new(hub)]);
        await using var producer = new EventHubProducerClient(clusters.Single.ConnectionString(), hub, new EventHubProducerClientOptions
        {
            ConnectionOptions = { TransportType = EventHubsTransportType.AmqpWebSockets, Proxy = new WebProxy() },
        });

        await producer.SendAsync([new("event")]);

        Assert.Equal("event", Assert.Single(await clusters.Single.Kafka.RecordsAsync(hub)).ValueText);
    }

    [Fact]
    public async Task A_site_whose_name_resolves_to_the_node_is_rejected()
    {
        using var socket = new ClientWebSocket();
        using var http = clusters.Single.CreateHttp();
        socket.Options.SetRequestHeader("Host", "page.invalid");
        socket.Options.SetRequestHeader("Origin", "http://page.invalid");

        var connecting = socket.ConnectAsync(new($"ws://127.0.0.1:{clusters.Single.PortOf()}/"), http, default);

        Assert.Contains("403", (await Assert.ThrowsAsync<WebSocketException>(() => connecting)).Message);
    }

    [Fact]
    public async Task The_administration_port_upgrades_for_listed_origins_and_known_subprotocols()
    {
        var port = FreePorts.One();
        await using var cluster = await AzureCluster.StartAsync(1, options =>
        {
            var catalog = options.Catalog;
            options.User(AzureCluster.Admin, AzureClusters.Password).Config("amqp.websocket-origins", "https://shop.invalid").Tls = true;
            options.Catalog = node => catalog(node with { Azure = node.Azure with { AdministrationListener = new("127.0.0.1", port) } });
        });

        Assert.Equal("AMQP"u8.ToArray(), await GreetAsync("https://shop.invalid", "AMQPWSB10"));
        Assert.Contains("403", (await Assert.ThrowsAsync<WebSocketException>(() => GreetAsync("https://other.invalid", "amqp"))).Message);
        Assert.Contains("400", (await Assert.ThrowsAsync<WebSocketException>(() => GreetAsync(null, "mqtt"))).Message);

        async Task<byte[]> GreetAsync(string? origin, string subprotocol)
        {
            using var socket = new ClientWebSocket();
            using var http = cluster.CreateHttp();
            var response = new byte[4];
            socket.Options.SetRequestHeader("Origin", origin ?? $"https://127.0.0.1:{port}");
            socket.Options.AddSubProtocol(subprotocol);
            await socket.ConnectAsync(new($"wss://127.0.0.1:{port}/$servicebus/websocket"), http, default);
            await socket.SendAsync((byte[])[.. "AMQP"u8, 3, 1, 0, 0], WebSocketMessageType.Binary, endOfMessage: true, default);
            await socket.ReceiveAsync(response, default);
            return response;
        }
    }
}
