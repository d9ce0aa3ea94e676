using ActorBroker.Client;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Messages;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Queues;

/// <summary>The checks of a message that not every publisher needs.</summary>
[Flags]
internal enum PublishChecks
{
    None = 0,

    /// <summary>A user id must be the publisher's own name.</summary>
    UserId = 1,

    /// <summary>The headers CC and BCC must be arrays. In AMQP 1.0, they are ordinary application properties.</summary>
    RoutingHeaders = 2,
    All = UserId | RoutingHeaders,
}

/// <summary>Routes and publishes one user's messages, for every protocol. This class is not thread-safe.</summary>
/// <remarks>
/// Await <see cref="Coordination.TopologyStore.GetCurrentAsync"/>, route and publish the messages that have arrived,
/// and then flush.
/// </remarks>
internal sealed class SessionPublisher(QueueService service, QueueSession session, PublishChecks checks, MessagePublisher publisher)
{
    private readonly string virtualHost = session.VirtualHost;
    private readonly QueuePermissions permissions = session.Permissions;
    private readonly Predicate<QueueDefinition> isFromEarlierRun = queue => queue.Home?.Node == service.Home.Node && service.IsLost(queue);
    private (TopologyState State, string Exchange, string Key, MessageRoute Route)? last;
    private string? allowedExchange;

    /// <summary>Validates a message, moves its BCC header out of sight, and finds its destinations.</summary>
    /// <exception cref="QueueException">The message is invalid, or its exchange is missing or forbidden.</exception>
    public MessageRoute Route(ref QueueMessage message)
    {
        message = Validate(message);
        var state = service.Topology.State;
        if (TopicAddress.Parse(message.Exchange, message.RoutingKey) is { } reply
            && service.Context.FindTopic(reply.Topic) is not null && !state.Queues.ContainsKey(new(virtualHost, message.RoutingKey)))
        {
            message = message with { Exchange = reply.Exchange, RoutingKey = reply.Key };
        }

        if (last is { } known && ReferenceEquals(known.State, state) && known.Exchange == message.Exchange
            && known.Key == message.RoutingKey
            && message.HiddenKeys.Count == 0 && message.Properties.Headers?["CC"] is null)
        {
            return known.Route;
        }

        var name = new EntityName(virtualHost, message.Exchange);
        if (name.Name != "" && name.Name != allowedExchange)
        {
            permissions.DemandExchange(AclOperation.Write, name);
            allowedExchange = name.Name;
        }

        var exchange = state.FindExchange(name) ?? throw QueueException.NoExchange(name);
        if (exchange.IsInternal)
        {
            throw new QueueException(QueueError.AccessRefused, $"cannot publish to internal {name.AsExchange}");
        }

        var route = MessageRouter.Route(state, exchange, message, service.Topology.Access, publisher.User);

        // The janitor needs a few seconds to delete the transient queues of this node's previous run.
        route.Queues.RemoveAll(isFromEarlierRun);
        if (name.Name == "")
        {
            permissions.DemandDefaultRoute(virtualHost, route.Queues);
        }

        last = route.DependsOnHeaders ? null : (state, message.Exchange, message.RoutingKey, route);
        return route;
    }

    /// <inheritdoc cref="MessagePublisher.Publish"/>
    public void Publish(MessageRoute route, QueueMessage message, Publication publication)
    {
        if (route.Count == 0)
        {
            service.CountUnroutable();
        }

        publisher.Publish(route, message, publication);
    }

    /// <summary>Sends the batches. Permissions are checked again for the next message.</summary>
    public void Flush()
    {
        (last, allowedExchange) = (null, null);
        publisher.Flush();
    }

    /// <summary>Returns why <see cref="Route"/> would reject a message's user id; null if it would not.</summary>
    public string? FindForgery(MessageProperties properties) =>
        properties.UserId is { } user && user != session.UserName && checks.HasFlag(PublishChecks.UserId)
            ? $"user_id property set to '{user}' but authenticated user was '{session.UserName}'"
            : null;

    private QueueMessage Validate(QueueMessage message)
    {
        var (properties, maxBytes) = (message.Properties, service.Shared.Options.MaxMessageBytes);
        if (message.Body.Length > maxBytes)
        {
            throw QueueException.Invalid($"message size {message.Body.Length} is larger than configured max size {maxBytes}");
        }

        if (properties is { Expiration: { } expiration, TtlMs: null })
        {
            throw QueueException.Invalid($"invalid expiration '{expiration}': expected milliseconds from 0 to ten years");
        }

        if (FindForgery(properties) is { } forgery)
        {
            throw QueueException.Invalid(forgery);
        }

        if (properties.Headers is not { } headers)
        {
            return message;
        }

        var invalid = headers["CC"] is not (null or object?[]) ? "CC" : headers["BCC"] is not (null or object?[]) ? "BCC" : null;
        if (invalid is not null && checks.HasFlag(PublishChecks.RoutingHeaders))
        {
            throw QueueException.Invalid(
                $"invalid message: {{unacceptable_type_in_header,\"{invalid}\",{Equivalence.TypeOf(headers[invalid])}}}");
        }

        // A retry that copies its headers must not look like a cycle of dead letters.
        message = headers[Core.DeathHistory.Header] is null ? message : message with { IsRepublished = true };
        return headers["BCC"] is object?[] hidden
            ? message with
            {
                HiddenKeys = [.. MessageRouter.KeysIn(hidden)],
                Properties = properties with { Headers = headers.Without("BCC") },
            }
            : message;
    }
}
