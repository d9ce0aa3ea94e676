using System.Text;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace ActorBroker.FaultHarness;

/// <summary>AMQP 0-9-1 publishers with confirms, and competing consumers of a durable queue.</summary>
internal sealed class AmqpWorkload(SecuredCluster cluster) : NodeWorkload(cluster, "amqp")
{
    private const string Exchange = "amq.direct";

    protected override Promise Promise => new() { FlagsRepeats = true };

    public override async Task CreateAsync()
    {
        await using var connection = await ConnectAsync(1, CancellationToken.None);
        var channel = await connection.CreateChannelAsync();
        await channel.QueueDeclareAsync(Name, durable: true, exclusive: false, autoDelete: false);
        await channel.QueueBindAsync(Name, Exchange, Name);
    }

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var connection = await ConnectAsync(node, stop);
        var channel = await connection.CreateChannelAsync(
            new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true), stop);
        await SendEachAsync(node, PublishAsync, stop);

        async Task PublishAsync(string id) => await channel.BasicPublishAsync(
            Exchange, Name, mandatory: true, new BasicProperties { Persistent = true }, Encoding.UTF8.GetBytes(id), stop);
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var connection = await ConnectAsync(node, stop);
        var channel = await connection.CreateChannelAsync(cancellationToken: stop);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.UnregisteredAsync += (_, _) => Task.FromResult(ended.TrySetResult());
        consumer.ShutdownAsync += (_, _) => Task.FromResult(ended.TrySetResult());
        consumer.ReceivedAsync += async (_, delivery) =>
        {
            History.Deliver(Encoding.UTF8.GetString(delivery.Body.Span), delivery.Redelivered);
            await channel.BasicAckAsync(delivery.DeliveryTag, multiple: false, stop);
        };
        await channel.BasicQosAsync(0, prefetchCount: 5, global: false, stop);
        await channel.BasicConsumeAsync(Name, autoAck: false, consumer, stop);
        await ended.Task.WaitAsync(stop);
    }

    private Task<IConnection> ConnectAsync(int node, CancellationToken stop) => new ConnectionFactory
    {
        HostName = Cluster.Nodes.HostOf(node),
        Ssl = new SslOption(Cluster.Nodes.HostOf(node), enabled: true),
        UserName = SecuredCluster.User,
        Password = SecuredCluster.Password,
        AutomaticRecoveryEnabled = false,
    }.CreateConnectionAsync(stop);
}
