using ActorBroker.Harness.Servers;
using RabbitMQ.Client;

namespace ActorBroker.Connectors.Tests.Queues;

[CollectionDefinition(nameof(QueueServers))]
public sealed class QueueServersDefinition : ICollectionFixture<QueueServers>;

/// <summary>RabbitMQ, and ActiveMQ if it is available.</summary>
public sealed class QueueServers : IAsyncLifetime
{
    public RabbitMqServer Rabbit { get; } = new();

    public ActiveMqServer ActiveMq { get; } = new();

    public Task InitializeAsync() =>
        Task.WhenAll(Rabbit.RestartAsync(), ActiveMqServer.IsAvailable ? ActiveMq.RestartAsync() : Task.CompletedTask);

    public Task DisposeAsync() => Task.WhenAll(Rabbit.DisposeAsync().AsTask(), ActiveMq.DisposeAsync().AsTask());

    /// <summary>Declares a RabbitMQ queue, and runs an action on a new channel.</summary>
    public async Task WithQueueAsync(string queue, Func<IChannel, Task> action, Dictionary<string, object?>? arguments = null)
    {
        await using var connection = await new ConnectionFactory { HostName = "127.0.0.1", Port = Rabbit.Port }.CreateConnectionAsync();
        await using var channel = await connection.CreateChannelAsync(new(true, true));
        await channel.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: false, arguments);
        await action(channel);
    }

    /// <summary>Returns the settings for RabbitMQ's TLS port.</summary>
    public string[] Stores(string prefix, bool trustsServer)
    {
        var certificates = Rabbit.Certificates;
        using var client = certificates.Issue("CN=connector", isClient: true);
        using var other = TestCertificates.IssueSelfSigned("CN=other");
        return
        [
            $"{prefix}keystore.location={certificates.WriteKeyStore("client.pem", client)}",
            $"{prefix}truststore.location="
                + (trustsServer ? certificates.RootFile : certificates.Write("other.pem", other.ExportCertificatePem())),
        ];
    }

    /// <summary>Parses entries of the form <c>name=value</c>. Later ones win.</summary>
    public static Dictionary<string, string?> Parse(params IEnumerable<string> settings) => settings.Prepend("kafka.topic=out").Reverse()
        .Select(static entry => entry.Split('=', 2)).DistinctBy(static pair => pair[0])
        .ToDictionary(static pair => pair[0], static string? (pair) => pair[1]);
}

public sealed class ActiveMqFactAttribute : FactAttribute
{
    public ActiveMqFactAttribute() => Skip = ActiveMqServer.IsAvailable ? null : "ActiveMQ needs the launcher in CONNECTOR_PEERS.";
}
