using System.Text;
using System.Threading.Channels;
using Azure.Messaging.ServiceBus;
using MQTTnet;
using MQTTnet.Protocol;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Lite = global::Amqp;

namespace ActorBroker.Guarantees.Ports;

internal sealed class Amqp091Client() : PortClient(
    "AMQP 0-9-1", "AMQP 0-9-1", Abilities.Passwords | Abilities.Messages | Abilities.CreatesQueues | Abilities.UsesQueue)
{
    private readonly Channel<ulong> deliveries = Channel.CreateUnbounded<ulong>();
    private IConnection? connection;
    private IChannel channel = null!;
    private AsyncEventingBasicConsumer? consumer;

    public override async Task OpenAsync(int port, Login login, CancellationToken cancellation)
    {
        var factory = new ConnectionFactory
        {
            HostName = Host,
            Port = port,
            UserName = login.User,
            Password = login.Jwt ?? login.Secret,
            AutomaticRecoveryEnabled = false,
        };
        connection = await factory.CreateConnectionAsync(ClientId, cancellation);
        channel = await connection.CreateChannelAsync(new(true, publisherConfirmationTrackingEnabled: true), cancellation);
    }

    public override Task UseAsync(string body, CancellationToken cancellation) =>
        channel.BasicPublishAsync("", Target, mandatory: true, Encoding.UTF8.GetBytes(body), cancellation).AsTask();

    public override async Task ReadAsync(CancellationToken cancellation)
    {
        if (consumer is null)
        {
            consumer = new(channel);
            consumer.ReceivedAsync += (_, delivery) => deliveries.Writer.WriteAsync(delivery.DeliveryTag).AsTask();
            await channel.BasicConsumeAsync(Target, autoAck: true, consumer, cancellation);
        }

        await deliveries.Reader.ReadAsync(cancellation);
    }

    public override Task CreateAsync(string name, CancellationToken cancellation) =>
        channel.QueueDeclareAsync(name, durable: true, exclusive: false, autoDelete: false, cancellationToken: cancellation);

    public override Task CloseAsync() => connection?.AbortAsync() ?? Task.CompletedTask;
}

internal sealed class Amqp10Client() : PortClient(
    "AMQP 1.0", "AMQP 1.0", Abilities.Passwords | Abilities.Keys | Abilities.Messages | Abilities.CreatesQueues | Abilities.UsesQueue)
{
    private Lite.Session session = null!;
    private Lite.SenderLink? sender;
    private Lite.ReceiverLink? receiver;

    public override async Task OpenAsync(int port, Login login, CancellationToken cancellation)
    {
        var factory = new Lite.ConnectionFactory { AMQP = { ContainerId = ClientId } };
        session = new(await factory.CreateAsync(new Lite.Address(Host, port, login.User, login.Jwt ?? login.Secret, scheme: "amqp")));
    }

    public override Task UseAsync(string body, CancellationToken cancellation)
    {
        sender ??= new(session, "out", Target);
        return sender.SendAsync(new Lite.Message(body));
    }

    public override async Task ReadAsync(CancellationToken cancellation)
    {
        receiver ??= new(session, "in", Target);
        receiver.Accept(await receiver.ReceiveAsync() ?? throw new IOException("The link has ended."));
    }

    public override async Task CreateAsync(string name, CancellationToken cancellation)
    {
        var result = new TaskCompletionSource<Lite.Framing.Error?>();
        var target = new Lite.Framing.Target { Address = $"/queue/{name}", Durable = 1 };
        var link = new Lite.SenderLink(session, name, target, (ours, attach) => _ = attach.Target is not null && result.TrySetResult(null));
        link.AddClosedCallback((_, error) => result.TrySetResult(error ?? new("amqp:link:detach-forced")));
        if (await result.Task.WaitAsync(cancellation) is { } refusal)
        {
            throw new Lite.AmqpException(refusal);
        }
    }
}

/// <summary>Puts a token on <c>$cbs</c> instead of using SASL.</summary>
internal sealed class ServiceBusPortClient() : PortClient(
    "Azure's SDKs", "AMQP 1.0", Abilities.Keys | Abilities.Messages | Abilities.UsesQueue)
{
    private ServiceBusClient client = null!;
    private ServiceBusSender sender = null!;
    private ServiceBusReceiver receiver = null!;

    public override string? ClientId => null;

    public override Task OpenAsync(int port, Login login, CancellationToken cancellation)
    {
        client = new(
            $"Endpoint=sb://{Host}:{port};SharedAccessSignature={login.Signature};UseDevelopmentEmulator=true",
            new ServiceBusClientOptions { RetryOptions = { MaxRetries = 0 } });
        sender = client.CreateSender(Target);
        receiver = client.CreateReceiver(Target, new ServiceBusReceiverOptions { ReceiveMode = ServiceBusReceiveMode.ReceiveAndDelete });
        return Task.CompletedTask;
    }

    public override Task UseAsync(string body, CancellationToken cancellation) => sender.SendMessageAsync(new(body), cancellation);

    public override async Task ReadAsync(CancellationToken cancellation) =>
        _ = await receiver.ReceiveMessageAsync(cancellationToken: cancellation) ?? throw new IOException("The link has ended.");

    public override Task CloseAsync() => client.DisposeAsync().AsTask();
}

internal sealed class MqttPortClient() : PortClient("MQTT", "MQTT", Abilities.Passwords | Abilities.Messages)
{
    private const MqttQualityOfServiceLevel Qos = MqttQualityOfServiceLevel.AtLeastOnce;

    private readonly Channel<bool> deliveries = Channel.CreateUnbounded<bool>();
    private IMqttClient client = null!;

    /// <summary>Gets a unique id, because a second connection would take over the session.</summary>
    public override string ClientId { get; } = $"app-{Guid.NewGuid():N}";

    public override string SubProtocol => "mqtt";

    public override async Task OpenAsync(int port, Login login, CancellationToken cancellation)
    {
        client = Own(new MqttClientFactory().CreateMqttClient());
        client.ApplicationMessageReceivedAsync += _ => deliveries.Writer.WriteAsync(true).AsTask();
        var options = new MqttClientOptionsBuilder().WithTcpServer(Host, port).WithClientId(ClientId)
            .WithCredentials(login.Jwt is null ? login.User : "", login.Jwt ?? login.Secret);
        if (await client.ConnectAsync(options.Build(), cancellation) is { ResultCode: not MqttClientConnectResultCode.Success } result)
        {
            throw new IOException($"{result.ResultCode}: {result.ReasonString}");
        }

        await client.SubscribeAsync(new MqttTopicFilterBuilder().WithTopic($"{Target}/#").WithNoLocal().Build(), cancellation);
    }

    public override async Task UseAsync(string body, CancellationToken cancellation)
    {
        if (await client.PublishStringAsync($"{Target}/a", body, Qos, cancellationToken: cancellation) is { IsSuccess: false } result)
        {
            throw new IOException($"{result.ReasonCode}: {result.ReasonString}");
        }
    }

    public override Task ReadAsync(CancellationToken cancellation) => deliveries.Reader.ReadAsync(cancellation).AsTask();
}
