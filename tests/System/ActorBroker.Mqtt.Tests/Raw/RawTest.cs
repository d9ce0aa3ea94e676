using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using ActorBroker.Testing;

namespace ActorBroker.Mqtt.Tests.Raw;

/// <summary>A test with raw clients, which are closed at its end.</summary>
/// <param name="shared">Null if each test starts a cluster.</param>
public abstract class RawTest(MqttCluster? shared = null) : IAsyncLifetime
{
    private readonly ConcurrentBag<RawClient> clients = [];
    private MqttCluster? started;

    public static TheoryData<int> Versions => [4, 5];

    protected MqttCluster Cluster => started ?? shared!;

    protected TestKafka Kafka => Cluster.Kafka;

    /// <summary>Gets a topic, or the first level of several, that no other test uses.</summary>
    protected string Topic { get; } = MqttCluster.UniqueName();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        clients.ToList().ForEach(static client => client.Dispose());
        await (started?.DisposeAsync() ?? default);
    }

    protected async Task StartAsync(int nodes, Action<TestKafkaOptions>? configure = null) =>
        started = await MqttCluster.StartAsync(nodes, configure);

    /// <summary>Starts one node with settings of the mqtt section, each as NAME=VALUE.</summary>
    protected Task StartAsync(params string[] settings) => StartAsync(1, options =>
    {
        foreach (var setting in settings.Select(static text => text.Split('=', 2)))
        {
            options.Config($"mqtt.{setting[0]}", setting[1]);
        }
    });

    /// <summary>Waits until the coordinator has stored the ends of the connections of this many sessions.</summary>
    protected Task OfflineAsync(int sessions) => Eventually.Holds(() => Cluster.Metric("sessions.offline") == sessions);

    private protected RawClient Adopt(Stream stream, int version)
    {
        var client = new RawClient(stream, version);
        clients.Add(client);
        return client;
    }

    private protected async Task<RawClient> DialAsync(int version = 5, int node = 0, SslClientAuthenticationOptions? tls = null)
    {
        var address = Kafka.Nodes[node].MqttAddress;
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(address.Host, address.Port);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        if (address.Scheme == "mqtts")
        {
            var encrypted = new SslStream(stream);
            await encrypted.AuthenticateAsClientAsync(tls ?? new()
            {
                TargetHost = address.Host,
                RemoteCertificateValidationCallback = (_, certificate, _, _) => Cluster.IsTrusted(certificate),
            });
            stream = encrypted;
        }

        return Adopt(stream, version);
    }

    private protected async Task<RawClient> ConnectAsync(Login? login = null, int node = 0)
    {
        var client = await DialAsync((login ??= new()).Version, node);
        Assert.True(await client.LoginAsync(login) == 0, $"{client.ConnAck}");
        return client;
    }

    /// <summary>Returns the code with which the server rejects a login, after it has closed the connection.</summary>
    private protected async Task<int> RejectionOfAsync(Login login)
    {
        var client = await DialAsync(login.Version);
        Assert.NotEqual(0, await client.LoginAsync(login));
        Assert.False(client.ConnAck.IsSessionPresent);
        await client.ExpectClosedAsync();
        return client.ConnAck.Code;
    }

    private protected async Task<RawClient> SubscriberAsync(string filter, int options = 1, Login? login = null, int node = 0)
    {
        var client = await ConnectAsync(login, node);
        await client.SubscribeAsync(filter, options);
        return client;
    }

    /// <summary>Creates a persistent session with one subscription, and disconnects.</summary>
    private protected async Task<Login> OfflineSubscriberAsync(string filter, int options = 1, Login? login = null, int node = 0)
    {
        await (await SubscriberAsync(filter, options, login ??= Login.Persistent(), node)).DisconnectAsync();
        return login;
    }

    /// <summary>Publishes messages from a new client.</summary>
    private protected async Task PublishAsync(params Message[] messages)
    {
        using var client = await ConnectAsync();
        foreach (var message in messages)
        {
            await client.PublishAsync(message);
        }

        // SUBSCRIBE and UNSUBSCRIBE follow the client's earlier messages, including those at QoS 0.
        await client.UnsubscribeAsync("none");
    }

    /// <summary>Returns messages to <see cref="Topic"/> with the payloads 0, 1, 2 and so on.</summary>
    private protected Message[] Numbered(int count, int qos = 1) =>
        [.. Enumerable.Range(0, count).Select(index => new Message(Topic, $"{index}", qos))];
}
