using System.Globalization;
using ActorBroker.Azure.Hubs;
using ActorBroker.Azure.Security;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model.Security;
using ActorBroker.Queues;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Topology;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Azure.Administration.Sending;

/// <summary>A request that sends to a queue, a topic or a hub: <c>POST /ENTITY/messages</c> or <c>/HUB/partitions/N/messages</c>.</summary>
internal sealed record MessagePost(string Entity, int? Partition)
{
    /// <summary>Returns null for any other request.</summary>
    public static MessagePost? Parse(string method, string path) =>
        !HttpMethods.IsPost(method) || !EntityPath.TryRemoveSuffix(ref path, "messages") ? null
        : path.Split('/') is [var hub, var infix, var id] && infix.Equals("partitions", StringComparison.OrdinalIgnoreCase)
            && int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var partition) ? new(hub, partition)
        : new(path, null);

    /// <summary>Sends to the entity or queue with the name, or else to the hub.</summary>
    public async Task RunAsync(ServiceRequest request, QueueService queues, AdmittedUser user)
    {
        var (caller, context) = (request.Caller, queues.Context);
        if (Entity.Split('/') is [var first, "publishers" or "Publishers", _] && Hub.Resolve(context, first) is not null)
        {
            throw QueueException.Invalid($"Publisher policies are not supported. Send to /{first}/messages, with a PartitionKey.");
        }

        var queue = Partition is null ? (await queues.Topology.GetCurrentAsync()).FindEntity(Entity) : null;
        var hub = queue is null && !user.HasEntityKey ? Hub.Resolve(context, Entity) : null;
        var resource = hub ?? ResourceNames.OfQueue(queue?.Name ?? BusEntity.NameOf(Entity));
        caller.DemandRight(user, context.Inventory.IsInternal(resource) ? KeyRights.Manage : KeyRights.Send, AclOperation.Write, resource);
        var messages = PostedMessages.Read(request.Http.Request, await request.ReadBodyAsync());
        if (hub is not null)
        {
            if (messages.Exists(static message => message.Properties.ScheduledMs is not null))
            {
                throw QueueException.Invalid($"Messages can be scheduled only in a Service Bus entity, not in the event hub '{hub}'.");
            }

            await HubSender.SendAsync(context, caller, hub, Partition, messages, request.Cancellation);
        }
        else
        {
            var target = await new EntityDirectory(queues, caller).OpenAsync(Entity, AclOperation.Write);
            await EntitySender.SendAsync(
                queues, caller, (Partition is null ? target : null) ?? throw QueueException.NoEntity(Entity), messages);
        }

        request.Http.Response.StatusCode = StatusCodes.Status201Created;
    }
}
