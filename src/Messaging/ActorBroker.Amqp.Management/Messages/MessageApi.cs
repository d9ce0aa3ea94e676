using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Client;
using ActorBroker.Queues;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Messages;

/// <summary>The routes that publish, read and move messages. RabbitMQ has neither peek nor replay.</summary>
internal static class MessageApi
{
    private const int MaxMessages = 10_000;

    /// <summary>A response ends with the message that reaches this size.</summary>
    private const int MaxResponseBytes = 8 << 20;

    /// <summary>The client id for quotas.</summary>
    private const string ClientId = "actorbroker-rabbitmq";

    public static ManagementRoute[] Routes =>
    [
        new("POST", "exchanges/{vhost}/{name}/publish", "Publishes a message, and waits for its confirm.", PublishAsync),
        new("POST", "queues/{vhost}/{name}/get", "Receives messages, and then settles them.", GetAsync) { ReturnsRecords = true },
        new("GET", "queues/{vhost}/{name}/peek", "Returns the oldest ready messages without changing the queue.", PeekAsync)
        {
            Query = ["count", "encoding", "truncate", EntityMessages.Parameter],
        },
        new("POST", "queues/{vhost}/{name}/replay", "Moves dead letters back to the queues that they came from.", ReplayAsync)
        {
            Query = [ProgressResponse.Parameter],
        },
    ];

    private static async Task PublishAsync(ManagementCall call)
    {
        // The default exchange is checked for each queue that it routes to.
        var exchange = call.ExchangeName();
        if (exchange.Name is not "")
        {
            call.Permissions.DemandExchange(AclOperation.Write, exchange);
        }

        var message = MessageJsonFormat.Read(exchange.Name, await call.ReadBodyAsync());

        // An AMQP consumer must get the properties in one frame.
        var maxBytes = call.Service.Context.Options.Amqp.MaxFrameBytes;
        if (message.Properties.Footprint > maxBytes)
        {
            throw QueueException.Invalid($"the properties and headers exceed the limit of {maxBytes} bytes (amqp.max-frame-size)");
        }

        var checks = call.Caller.Principal == Caller.Anonymous ? PublishChecks.RoutingHeaders : PublishChecks.All;
        var (publisher, confirm) = (call.Session.CreatePublisher(checks), new AwaitedPublication());
        var route = publisher.Route(ref message);
        publisher.Publish(route, message, confirm);
        publisher.Flush();
        using var timeout = AwaitedPublication.CreateTimeout(call.Service);
        var (outcome, reason) = await confirm.WaitAsync(timeout.Token);
        if (outcome != PublishOutcome.Stored)
        {
            throw outcome == PublishOutcome.Unknown
                ? new(QueueError.Unavailable, $"the message may have been stored: {reason}")
                : QueueException.Invalid($"Unable to publish message: {reason}");
        }

        await ThrottleAsync(call, isProduce: true, message.Body.Length);
        await call.WriteAsync(new JsonObject { ["routed"] = route.Count > 0 });
    }

    private static async Task GetAsync(ManagementCall call)
    {
        call.Permissions.DemandQueue(AclOperation.Read, call.Name());
        var body = await call.ReadBodyAsync();
        var count = (int)Math.Min(MaxMessages, body.Integer("count", 1, long.MaxValue) ?? throw BodyFields.Missing("count"));
        var view = MessageJsonFormat.Of(body.Text("encoding"), body.Integer("truncate", 0, int.MaxValue));
        var settlement = body.Text("ackmode") switch
        {
            "ack_requeue_true" or "reject_requeue_true" => Settlement.Requeue,
            "ack_requeue_false" => Settlement.Acknowledge,
            "reject_requeue_false" => Settlement.Reject,
            _ => throw QueueException.Invalid(
                "'ackmode' must be ack_requeue_true, ack_requeue_false, reject_requeue_true or reject_requeue_false"),
        };
        var receiver = await call.Session.OpenReceiverAsync(call.Name().Name);
        JsonArray messages;
        try
        {
            var (deliveries, remaining) = await receiver.GetAsync(isAutoAck: false, count, MaxResponseBytes);
            messages = view.Write(deliveries, remaining);
            await ThrottleAsync(call, isProduce: false, deliveries.Sum(static one => (long)one.Message.Body.Length));

            // If the leader has changed, the messages are redelivered, so the response loses nothing.
            await receiver.SettleAsync(deliveries, settlement);
        }
        finally
        {
            await receiver.CloseAsync();
        }

        await call.WriteAsync(messages);
    }

    private static async Task PeekAsync(ManagementCall call)
    {
        var queue = call.RequireQueue(AclOperation.Read, call.QueueName());
        var view = MessageJsonFormat.Of(call.Query("encoding"), call.QueryNumber("truncate", 0, int.MaxValue));
        var masks = await call.Request.FindConsoleMasksAsync() is { } rules ? new MessageMasks(rules, queue, call.State) : null;
        var count = call.QueryNumber("count", 1, MaxMessages) ?? 10;
        var (deliveries, ready) = await (EntityMessages.Of(call, queue)?.PeekAsync(count)
            ?? call.Session.PeekAsync(queue.Name.Name, count));
        for (var index = 0; masks is not null && index < deliveries.Length; index++)
        {
            deliveries[index] =
                deliveries[index] with { Message = await masks.ApplyAsync(deliveries[index].Message, call.Request.Cancellation) };
        }

        await ThrottleAsync(call, isProduce: false, deliveries.Sum(static one => (long)one.Message.Body.Length));
        await call.WriteAsync(view.Write(deliveries, ready - deliveries.Length));
    }

    private static async Task ReplayAsync(ManagementCall call)
    {
        var source = call.RequireQueue(AclOperation.Read, call.QueueName());
        var (body, progress) = (await call.ReadBodyAsync(), new ProgressResponse(call));
        var (destination, count) = (body.ShortText("destination"), body.Integer("count", 1, long.MaxValue) ?? long.MaxValue);
        if (body.Names.Except(["destination", "count"]).FirstOrDefault() is { } unknown)
        {
            throw QueueException.Invalid($"unknown field '{unknown}'; a replay accepts 'count' and 'destination'");
        }

        if (source.Kind.HasBusOperations)
        {
            await call.WriteAsync(destination is null
                ? await new EntityMessages(call, source, Subqueue.DeadLetters).ReplayAsync(count, progress)
                : throw QueueException.Invalid("the dead letters of a Service Bus entity can return only to that entity"));
            return;
        }

        if (destination is not null && call.RequireQueue(AclOperation.Write, source.Name with { Name = destination }).Id == source.Id)
        {
            throw QueueException.Invalid("the destination must be another queue");
        }

        var (_, stats) = await call.Session.InspectQueueAsync(source.Name.Name);
        var replay = new DeadLetterReplay(call, source, destination, Math.Min(count, stats.Ready));
        using var cancellation = call.Request.CreateStreamCancellation();
        await progress.FollowAsync(replay.RunAsync(await call.Session.OpenReceiverAsync(source.Name.Name), cancellation.Token),
            () => replay.Progress);
        await call.WriteAsync(replay.Report());
    }

    private static Task ThrottleAsync(ManagementCall call, bool isProduce, long bytes) => Task.Delay(
        TimeSpan.FromMilliseconds(call.Session.RecordQuota(ClientId, isProduce, bytes)), call.Service.Context.Time,
            call.Request.Cancellation);
}
