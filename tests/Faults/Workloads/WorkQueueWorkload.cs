using System.Collections.Concurrent;
using System.Text;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace ActorBroker.FaultHarness;

/// <summary>
/// A busy durable queue. Every 7th message is delayed, and the consumers reject every 13th into a dead-letter queue,
/// from which it counts as delivered. Node 3's publisher uses transactions instead of confirms.
/// </summary>
internal sealed class WorkQueueWorkload(SecuredCluster cluster, string name, Dictionary<string, object?> arguments)
    : NodeWorkload(cluster, name)
{
    private const string Exchange = "work";

    private readonly SecuredCluster secured = cluster;

    /// <summary>The rejected messages that the work queue has delivered without the redelivery flag.</summary>
    private readonly ConcurrentDictionary<string, bool> rejected = [];

    protected override Promise Promise => new() { FlagsRepeats = true };

    protected override bool TracksReceivers => true;

    private string DeadLetters => $"{Name}-dead";

    [Workloads("work-queues")]
    public static Workload[] Create(SecuredCluster cluster)
    {
        var pace = TimeSpan.FromMilliseconds(50);
        return
        [
            new WorkQueueWorkload(cluster, "classic", []) { Pace = pace },
            new WorkQueueWorkload(cluster, "quorum", new() { ["x-queue-type"] = "quorum" }) { Pace = pace },
            new WorkQueueWorkload(cluster, "priority", new() { ["x-max-priority"] = 3 }) { Pace = pace },
        ];
    }

    public override async Task CreateAsync()
    {
        await using var connection = await AmqpWorkload.ConnectAsync(secured, 1, CancellationToken.None);
        var channel = await connection.CreateChannelAsync();
        await channel.ExchangeDeclareAsync(
            Exchange, "x-delayed-message", durable: true, arguments: new Dictionary<string, object?> { ["x-delayed-type"] = "direct" });
        await channel.QueueDeclareAsync(DeadLetters, durable: true, exclusive: false, autoDelete: false);
        await channel.QueueDeclareAsync(Name, durable: true, exclusive: false, autoDelete: false,
            new Dictionary<string, object?>(arguments) { ["x-dead-letter-exchange"] = "", ["x-dead-letter-routing-key"] = DeadLetters });
        await channel.QueueBindAsync(Name, Exchange, Name);
    }

    public override async Task<List<string>> FindLostStateAsync()
    {
        await StopSendersAsync();
        await Retry.UntilAsync("the queues are empty", async () =>
        {
            await using var connection = await AmqpWorkload.ConnectAsync(secured, 1, CancellationToken.None);
            var channel = await connection.CreateChannelAsync();
            return await channel.MessageCountAsync(Name) + await channel.MessageCountAsync(DeadLetters) == 0;
        });
        return [];
    }

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        var isTransactional = node == 3;
        await using var connection = await AmqpWorkload.ConnectAsync(secured, node, stop);
        var channel = await connection.CreateChannelAsync(isTransactional ? null : AmqpWorkload.Confirms, stop);
        await (isTransactional ? channel.TxSelectAsync(stop) : Task.CompletedTask);
        await SendBatchesAsync(node, isTransactional ? 5 : 1, PublishAsync, stop);

        async Task PublishAsync(string[] ids)
        {
            foreach (var id in ids)
            {
                Dictionary<string, object?>? headers = IsDelayed(id) ? new() { ["x-delay"] = 300 } : null;
                var properties = new BasicProperties { Persistent = true, Headers = headers };
                await channel.BasicPublishAsync(Exchange, Name, mandatory: false, properties, Encoding.UTF8.GetBytes(id), stop);
            }

            await (isTransactional ? channel.TxCommitAsync(stop) : Task.CompletedTask);
        }
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var connection = await AmqpWorkload.ConnectAsync(secured, node, stop);
        var channel = await connection.CreateChannelAsync(cancellationToken: stop);
        var checkOrder = CreateOrderCheck();
        await channel.BasicQosAsync(0, prefetchCount: 20, global: false, stop);
        await AmqpWorkload.ConsumeAsync(channel, [Name, DeadLetters], SettleAsync, stop);

        async Task SettleAsync(string queue, string id, BasicDeliverEventArgs delivery)
        {
            if (queue == Name && !IsDelayed(id))
            {
                checkOrder(id, delivery.Redelivered);
                OnHandled(node, id);
            }

            if (queue == Name && NumberOf(id) % 13 == 0)
            {
                History.Expect(delivery.Redelivered || rejected.TryAdd(id, true), $"{id} was delivered twice without the flag");
                await channel.BasicRejectAsync(delivery.DeliveryTag, requeue: false, stop);
            }
            else
            {
                History.Deliver(id, delivery.Redelivered);
                await channel.BasicAckAsync(delivery.DeliveryTag, multiple: false, stop);
            }
        }
    }

    private static bool IsDelayed(string id) => NumberOf(id) % 7 == 0;
}
