using ActorBroker.Model.Services;
using ActorBroker.Queues;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Sending;

/// <summary>Sends to a Service Bus entity or an ordinary queue without a link.</summary>
internal static class EntitySender
{
    /// <summary>The client id to which quotas can refer.</summary>
    private const string ClientId = "actorbroker-azure-http";

    /// <summary>Completes when the messages are stored, and the caller is within its quota. An entity stores all or none.</summary>
    /// <exception cref="QueueException">The queue has rejected them, or is unavailable.</exception>
    public static async Task SendAsync(
        QueueService queues, Caller caller, EntityHandle target, List<QueueMessage> messages, bool areEvents = false)
    {
        var name = target.Queue.Name.Name;
        if (target.Queue.Bus is { } entity)
        {
            // Receivers take the entity's own name for a missing partition key.
            messages = messages.ConvertAll(message => message.RoutingKey is "" ? message with { RoutingKey = name } : message);
            (entity.Grid is null ? TierLimits.Of(queues.Context.Options) : null)?.CheckMessages(entity, messages);
            var stored = new Confirmation();
            target.Send(messages, stored.Set, areEvents);
            await stored.Task;
        }
        else
        {
            target.CheckSend(messages);
            await using var session = await queues.OpenAsync(caller, VirtualHostDefinition.Default);
            var publisher = session.CreatePublisher();
            var confirmations = messages.ConvertAll(message =>
            {
                var confirmation = new Confirmation();
                message = message with { RoutingKey = name, Properties = message.Properties with { DeliveryMode = 2 } };
                publisher.Publish(publisher.Route(ref message), message, confirmation);
                return confirmation.Task;
            });
            publisher.Flush();
            await Task.WhenAll(confirmations);
        }

        await ThrottleAsync(queues.Context, caller, isProduce: true, messages.Sum(static message => (long)message.Body.Length));
    }

    /// <summary>Counts bytes against the caller's quota, and waits until it is within that.</summary>
    public static Task ThrottleAsync(ServiceContext context, Caller caller, bool isProduce, long bytes) => Task.Delay(
        TimeSpan.FromMilliseconds(((IQueueGateway)context.Node.Gateway!).RecordQuota(caller.Identity, ClientId, isProduce, bytes)),
        context.Time, context.Stopping);

    private sealed class Confirmation : Publication
    {
        private readonly TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Task => done.Task;

        public void Set(QueueException? error) => _ = error is null ? done.TrySetResult() : done.TrySetException(error);

        protected override void OnCompleted(PublishOutcome outcome, string? reason) => Set(outcome switch
        {
            PublishOutcome.Stored => null,
            PublishOutcome.Overflowed => new(QueueError.Full, reason ?? "The queue is full."),
            PublishOutcome.Failed => QueueException.Invalid(reason ?? "The queue has rejected the message."),
            _ => new(QueueError.Unavailable, reason ?? "The queue is unavailable."),
        });
    }
}
