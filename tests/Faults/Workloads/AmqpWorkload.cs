using System.Text;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace ActorBroker.FaultHarness;

/// <summary>AMQP 0-9-1 publishers with confirms, and competing consumers of a durable queue.</summary>
internal sealed class AmqpWorkload(SecuredCluster cluster) : NodeWorkload(cluster, "amqp")
{
    public static readonly CreateChannelOptions Confirms =
        new(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true);

    private const string Exchange = "amq.direct";

    private readonly SecuredCluster secured = cluster;

    protected override Promise Promise => new() { FlagsRepeats = true };

    public static Task<IConnection> ConnectAsync(SecuredCluster cluster, int node, CancellationToken stop) => new ConnectionFactory
    {
        HostName = cluster.Nodes.HostOf(node),
        Ssl = new SslOption(cluster.Nodes.HostOf(node), enabled: true),
        UserName = SecuredCluster.User,
        Password = SecuredCluster.Password,
        AutomaticRecoveryEnabled = false,
    }.CreateConnectionAsync(cancellationToken: stop);

    /// <summary>Consumes from the queues until the broker cancels a consumer or closes the channel.</summary>
    public static async Task ConsumeAsync(
        IChannel channel, string[] queues, Func<string, string, BasicDeliverEventArgs, Task> receive, CancellationToken stop)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (var queue in queues)
        {
            var consumer = new AsyncEventingBasicConsumer(channel);
            consumer.UnregisteredAsync += (_, _) => Task.FromResult(ended.TrySetResult());
            consumer.ShutdownAsync += (_, _) => Task.FromResult(ended.TrySetResult());
            consumer.ReceivedAsync += (_, delivery) => receive(queue, Encoding.UTF8.GetString(delivery.Body.Span), delivery);
            await channel.BasicConsumeAsync(queue, autoAck: false, consumer, stop);
        }

        await ended.Task.WaitAsync(stop);
    }

    public override Task CreateAsync() => Retry.UntilDoneAsync("the queue is declared", async () =>
    {
        await using var connection = await ConnectAsync(secured, 1, CancellationToken.None);
        var channel = await connection.CreateChannelAsync();
        await channel.QueueDeclareAsync(Name, durable: true, exclusive: false, autoDelete: false);
        await channel.QueueBindAsync(Name, Exchange, Name);
    });

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var connection = await ConnectAsync(secured, node, stop);
        var channel = await connection.CreateChannelAsync(Confirms, stop);
        await SendEachAsync(node, PublishAsync, stop);

        async Task PublishAsync(string id) => await channel.BasicPublishAsync(
            Exchange, Name, mandatory: true, new BasicProperties { Persistent = true }, Encoding.UTF8.GetBytes(id), stop);
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var connection = await ConnectAsync(secured, node, stop);
        var channel = await connection.CreateChannelAsync(cancellationToken: stop);
        var checkOrder = CreateOrderCheck();
        await channel.BasicQosAsync(0, prefetchCount: 5, global: false, stop);
        await ConsumeAsync(channel, [Name], AcknowledgeAsync, stop);

        async Task AcknowledgeAsync(string queue, string id, BasicDeliverEventArgs delivery)
        {
            History.Deliver(id, delivery.Redelivered);
            checkOrder(id, delivery.Redelivered);
            await channel.BasicAckAsync(delivery.DeliveryTag, multiple: false, stop);
        }
    }
}
