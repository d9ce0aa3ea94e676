using System.Text;
using ActorBroker.FaultHarness;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace ActorBroker.Guarantees.Flows;

internal abstract class AmqpFlow(string name, string title, FlowRoles roles, params string[] services)
    : Flow(name, title, roles, ["queues", "amqp", .. services])
{
    protected const int HourMs = 3_600_000;

    public override string[] Topics => Roles == FlowRoles.Store ? [$"queue.{Name}"] : [Name];

    protected virtual string Exchange => "";

    protected virtual string RoutingKey => Name;

    protected virtual Dictionary<string, object?>? Headers => null;

    protected async Task<IChannel> ChannelAsync(CancellationToken cancellation)
    {
        var factory = new ConnectionFactory { Uri = Site.Entry.AmqpAddress, AutomaticRecoveryEnabled = false };
        var connection = await UseAsync(() => factory.CreateConnectionAsync(cancellation), open => open.DisposeAsync().AsTask());
        var options = new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true);
        return await UseAsync(() => connection.CreateChannelAsync(options, cancellation), _ => Task.CompletedTask);
    }

    protected async Task<IChannel> DeclareAsync(string queue, Dictionary<string, object?> arguments, CancellationToken cancellation)
    {
        var channel = await ChannelAsync(cancellation);
        await channel.QueueDeclareAsync(queue, durable: true, false, false, arguments, cancellationToken: cancellation);
        return channel;
    }

    protected override async Task WriteAsync(string body, CancellationToken cancellation)
    {
        if (!Roles.HasFlag(FlowRoles.Writer))
        {
            await base.WriteAsync(body, cancellation);
            return;
        }

        var properties = new BasicProperties { Persistent = true, Headers = Headers };
        var channel = await ChannelAsync(cancellation);
        await channel.BasicPublishAsync(Exchange, RoutingKey, mandatory: false, properties, Encoding.UTF8.GetBytes(body), cancellation);
    }

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        if (!Roles.HasFlag(FlowRoles.Reader))
        {
            await base.ReadAsync(cancellation);
            return;
        }

        var channel = await ChannelAsync(cancellation);
        while (await channel.BasicGetAsync(Name, autoAck: false, cancellation) is { } message)
        {
            Recorder.Receive(Encoding.UTF8.GetString(message.Body.Span), message.Redelivered);
            await channel.BasicAckAsync(message.DeliveryTag, multiple: false, cancellation);
        }
    }
}

internal sealed class QuorumQueueFlow() : AmqpFlow("quorum", "Quorum queue with a TTL", FlowRoles.Store)
{
    protected override Promise Promise => QueueOrder;

    protected override Task CreateAsync(CancellationToken cancellation) =>
        DeclareAsync(Name, new() { ["x-queue-type"] = "quorum", ["x-message-ttl"] = HourMs }, cancellation);

    protected override async Task<long?> CountAsync(CancellationToken cancellation) =>
        await (await ChannelAsync(cancellation)).MessageCountAsync(Name, cancellation);
}

internal sealed class ExpiringQueueFlow() : AmqpFlow("expiring", "Classic queue with `x-expires`", FlowRoles.Store)
{
    protected override Promise Promise => QueueOrder;

    protected override Task CreateAsync(CancellationToken cancellation) =>
        DeclareAsync(Name, new() { ["x-expires"] = HourMs }, cancellation);

    /// <summary>The deletion succeeds only if the queue takes itself for empty.</summary>
    protected override async Task<long?> CountAsync(CancellationToken cancellation) =>
        await (await ChannelAsync(cancellation)).QueueDeleteAsync(Name, ifUnused: false, ifEmpty: true, cancellationToken: cancellation);
}

internal sealed class ManagementFlow() : AmqpFlow("managed", "RabbitMQ's management API", FlowRoles.Store, "amqp-management")
{
    protected override Promise Promise => QueueOrder;

    protected override Task CreateAsync(CancellationToken cancellation) => DeclareAsync(Name, [], cancellation);

    protected override Task WriteAsync(string body, CancellationToken cancellation) => Site.CallAsync(
        "POST", $"{Site.Entry.AmqpManagementAddress}api/exchanges/%2F/amq.default/publish",
        new { properties = new { }, routing_key = Name, payload = body, payload_encoding = "string" }, cancellation);
}

internal sealed class DeadLetterFlow() : AmqpFlow("dead", "Dead letters", FlowRoles.Store)
{
    /// <summary>A repeated move creates a second message, which has no flag.</summary>
    protected override Promise Promise => InOrder with { Requeues = true };

    public override string[] Topics => ["queue.dying", "queue.dead"];

    protected override string RoutingKey => "dying";

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        await DeclareAsync(Name, [], cancellation);
        await DeclareAsync(
            RoutingKey,
            new() { ["x-message-ttl"] = 10, ["x-dead-letter-exchange"] = "", ["x-dead-letter-routing-key"] = Name }, cancellation);
    }
}

internal sealed class DelayFlow() : AmqpFlow("delayed", "Delayed messages", FlowRoles.Store)
{
    protected override Promise Promise => InOrder with { Requeues = true };

    public override string[] Topics => ["_actorbroker-queues-delay-6", "queue.delayed"];

    protected override string Exchange => Name;

    protected override Dictionary<string, object?> Headers => new() { ["x-delay"] = 1 << 6 };

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        var channel = await DeclareAsync(Name, [], cancellation);
        var arguments = new Dictionary<string, object?> { ["x-delayed-type"] = "fanout" };
        await channel.ExchangeDeclareAsync(Name, "x-delayed-message", durable: true, false, arguments, cancellationToken: cancellation);
        await channel.QueueBindAsync(Name, Name, "", cancellationToken: cancellation);
    }
}

internal sealed class AmqpStreamFlow() : AmqpFlow("stream", "AMQP stream", FlowRoles.Store)
{
    private long next;

    protected override Promise Promise => OnceInOrder;

    protected override Task CreateAsync(CancellationToken cancellation) =>
        DeclareAsync(Name, new() { ["x-queue-type"] = "stream", ["x-max-age"] = "1h" }, cancellation);

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        var channel = await ChannelAsync(cancellation);
        await channel.BasicQosAsync(0, ushort.MaxValue, global: false, cancellation);
        await UseAsync(() => ConsumeAsync(channel, cancellation), _ => Task.CompletedTask);
    }

    private Task<string> ConsumeAsync(IChannel channel, CancellationToken cancellation)
    {
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.ReceivedAsync += (_, message) =>
        {
            Recorder.Receive(Encoding.UTF8.GetString(message.Body.Span));
            next = (long)message.BasicProperties.Headers!["x-stream-offset"]! + 1;
            return Task.CompletedTask;
        };
        var start = new Dictionary<string, object?> { ["x-stream-offset"] = next };
        return channel.BasicConsumeAsync(Name, autoAck: false, "", start, consumer, cancellation);
    }
}

/// <summary>Its queue is short, so the feed waits while the consumer is paused.</summary>
internal sealed class FeedFlow() : AmqpFlow("feed", "Feed from a topic", FlowRoles.Reader)
{
    protected override Promise Promise => InOrder with { Requeues = true };

    protected override bool CommitsLater => true;

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        var channel = await DeclareAsync(Name, new() { ["x-max-length"] = Burst - 1, ["x-overflow"] = "reject-publish" }, cancellation);
        await channel.QueueBindAsync(Name, $"amq.kafka.{Name}", "#", cancellationToken: cancellation);
    }
}

internal sealed class RoutedFlow() : AmqpFlow("routed", "AMQP publisher to a topic", FlowRoles.Writer)
{
    public override bool IsSynced => true;

    protected override string Exchange => $"amq.kafka.{Name}";
}
