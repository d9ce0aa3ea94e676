using System.Web;
using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Queues;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.State;
using Amqp.Types;

namespace ActorBroker.Azure.Rabbit;

/// <summary>RabbitMQ's node <c>/management</c>: HTTP over AMQP, with the method as the subject and the path as <c>to</c>.</summary>
/// <param name="renewAsync">Replaces the connection's token.</param>
internal sealed class ManagementNode(LinkUser user, Func<byte[], Task> renewAsync)
{
    private Task previous = Task.CompletedTask;

    private QueueSession Session => user.Session;

    /// <summary>Runs a request after the earlier ones, because a client may bind a queue before its declaration has returned.</summary>
    public Task<NodeResponse> RunAsync(ManagementRequest request)
    {
        var running = RunAfterAsync(previous, request);
        previous = running;
        return running;
    }

    private static string Name(string segment) => Checked(Uri.UnescapeDataString(segment));

    private static string Checked(string name) => name is "" || name.AsSpan().ContainsAny('\r', '\n')
        ? throw ManagementBody.Invalid("A name must not be empty, or contain a line break.")
        : name;

    private static NodeResponse Count(long messages) => new(new Map { ["message_count"] = (ulong)messages });

    private static Map Describe(BindingDefinition binding)
    {
        var (kind, letter) = binding.IsToQueue ? ("queue", 'q') : ("exchange", 'e');
        return new()
        {
            ["source"] = binding.Source.Name,
            [$"destination_{kind}"] = binding.Destination,
            ["binding_key"] = binding.RoutingKey,
            ["arguments"] = FieldValues.Encode(binding.Arguments),
            ["location"] = $"/bindings/src={Uri.EscapeDataString(binding.Source.Name)}"
                + $";dst{letter}={Uri.EscapeDataString(binding.Destination)}"
                + $";key={Uri.EscapeDataString(binding.RoutingKey)};args={binding.ArgumentsId}",
        };
    }

    private async Task<NodeResponse> RunAfterAsync(Task earlier, ManagementRequest request)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        try
        {
            return await RouteAsync(request);
        }
        catch (QueueException error)
        {
            // These are RabbitMQ's codes, by which its clients choose their exceptions.
            var status = error.Kind switch
            {
                QueueError.PreconditionFailed when request.Subject == "PUT" => 409,
                QueueError.NotFound when request.Subject != "POST" => 404,
                QueueError.AccessRefused or QueueError.Full => 403,
                QueueError.Unavailable => 503,
                _ => 400,
            };
            return new(null, status) { Value = error.Message };
        }
    }

    private Task<NodeResponse> RouteAsync(ManagementRequest request)
    {
        var target = (request.To ?? "").Split('?', 2);
        return (request.Subject, target[0].Split('/')) switch
        {
            ("GET", ["", "queues", var name]) => GetQueueAsync(Name(name)),
            ("PUT", ["", "queues", var name]) => DeclareQueueAsync(Name(name), request.Body),
            ("DELETE", ["", "queues", var name]) => CountAsync(Session.DeleteQueueAsync(Name(name))),
            ("DELETE", ["", "queues", var name, "messages"]) => CountAsync(Session.PurgeAsync(Name(name))),
            ("PUT", ["", "exchanges", var name]) => DoneAsync(DeclareExchangeAsync(Uri.UnescapeDataString(name), request.Body)),
            ("DELETE", ["", "exchanges", var name]) => DoneAsync(Session.DeleteExchangeAsync(Uri.UnescapeDataString(name))),
            ("POST", ["", "bindings"]) => DoneAsync(BindAsync(request.Body)),
            ("GET", ["", "bindings"]) => ListBindingsAsync(target.ElementAtOrDefault(1) ?? ""),
            ("DELETE", ["", "bindings", var binding]) => DoneAsync(UnbindAsync(binding)),
            ("PUT", ["", "auth", "tokens"]) =>
                DoneAsync(renewAsync(request.Body as byte[] ?? throw ManagementBody.Invalid("A token must be binary."))),
            _ => throw new ConditionException(
                Conditions.NotFound, $"The management node has no operation '{request.Subject} {request.To}'.", 404),
        };

        static async Task<NodeResponse> CountAsync(Task<long> count) => Count(await count);

        static async Task<NodeResponse> DoneAsync(Task work)
        {
            await work;
            return NodeResponse.NoContent;
        }
    }

    private async Task<NodeResponse> GetQueueAsync(string name)
    {
        if (!MessageRouter.IsReplyAddress(name))
        {
            var (queue, stats) = await Session.InspectQueueAsync(name);
            return new(Describe(queue, stats));
        }

        // A responder checks whether the requester is still there.
        var reply = new QueueDefinition(new(Session.VirtualHost, name), Guid.Empty, false, true, FieldTable.Empty, Guid.Empty);
        return await user.Queues.Outlets.Replies.ExistsAsync(name)
            ? new(Describe(reply, QueueStats.Empty(reply.Id, user.Context.NodeId) with { Consumers = 1 }))
            : throw QueueException.NoQueue(reply.Name);
    }

    private async Task<NodeResponse> DeclareQueueAsync(string name, object? content)
    {
        var body = new ManagementBody(content, "queue", "durable", "exclusive", "auto_delete", "arguments");
        var existed = (await user.Queues.Topology.GetCurrentAsync()).Queues.ContainsKey(new(Session.VirtualHost, name));
        var (queue, stats) = await Session.DeclareQueueAsync(
            name, body.Flag("durable") ?? true, body.Flag("exclusive") ?? false, body.Flag("auto_delete") ?? false, body.Arguments);
        return new(Describe(queue, stats), existed ? 200 : 201);
    }

    private Task DeclareExchangeAsync(string name, object? content)
    {
        var body = new ManagementBody(content, "exchange", "type", "durable", "auto_delete", "internal", "arguments");
        return Session.DeclareExchangeAsync(
            name is "" ? name : Checked(name), body.Text("type") ?? Exchanges.Direct, body.Flag("durable") ?? true,
            body.Flag("auto_delete") ?? false, body.Flag("internal") ?? false, body.Arguments);
    }

    private Task BindAsync(object? content)
    {
        var body = new ManagementBody(
            content, "binding", "source", "destination_queue", "destination_exchange", "binding_key", "arguments");
        var queue = body.Text("destination_queue");
        return Session.BindAsync(
            body.Text("source") ?? throw ManagementBody.Invalid("A binding needs a source."),
            queue ?? body.Text("destination_exchange") ?? throw ManagementBody.Invalid("A binding needs a destination."),
            isToQueue: queue is not null, body.Text("binding_key") ?? "", body.Arguments);
    }

    private async Task<NodeResponse> ListBindingsAsync(string query)
    {
        var fields = HttpUtility.ParseQueryString(query);
        var wanted = SelectBinding(name => fields[name]);
        Session.Permissions.DemandExchange(AclOperation.Describe, wanted.Source);
        (wanted.IsToQueue ? Session.Permissions.DemandQueue : (Action<AclOperation, EntityName>)Session.Permissions.DemandExchange)(
            AclOperation.Describe, wanted.Target);
        return new() { Value = (await FindBindingsAsync(wanted)).Select(Describe).ToList() };
    }

    private async Task UnbindAsync(string segment)
    {
        var fields = segment.Split(';').Select(static field => field.Split('=', 2)).Where(static field => field.Length == 2)
            .ToLookup(static field => field[0], static field => Uri.UnescapeDataString(field[1]));
        var wanted = SelectBinding(name => fields[name].FirstOrDefault());
        var id = fields["args"].FirstOrDefault("");
        var binding = id is "" ? wanted : (await FindBindingsAsync(wanted)).FirstOrDefault(one => one.ArgumentsId == id);
        if (binding is not null)
        {
            await Session.UnbindAsync(wanted.Source.Name, wanted.Destination, wanted.IsToQueue, wanted.RoutingKey, binding.Arguments);
        }
    }

    private BindingDefinition SelectBinding(Func<string, string?> field) =>
        (field("src"), field("dstq") ?? field("dste"), field("key")) is ({ } source, { } destination, { } key)
            ? new(new(Session.VirtualHost, source), destination, IsToQueue: field("dstq") is not null, key, FieldTable.Empty)
            : throw ManagementBody.Invalid("A binding is selected by src, key, and either dstq or dste.");

    private async Task<IEnumerable<BindingDefinition>> FindBindingsAsync(BindingDefinition wanted) =>
        (await user.Queues.Topology.GetCurrentAsync()).BindingsTo(wanted.Target, wanted.IsToQueue)
            .Where(one => one.Source == wanted.Source && one.RoutingKey == wanted.RoutingKey);

    private Map Describe(QueueDefinition queue, QueueStats stats)
    {
        var leader = stats.Node < 0 ? user.Context.NodeId : stats.Node;
        var replicas = (queue.Topic is { } topic ? user.Context.FindTopic(topic)?.InSync : null) ?? [leader];
        return new()
        {
            ["name"] = queue.Name.Name,
            ["vhost"] = queue.Name.VirtualHost,
            ["durable"] = queue.IsDurable,
            ["auto_delete"] = queue.IsAutoDelete,
            ["exclusive"] = queue.Connection is not null,
            ["type"] = queue.Kind.Type,

            // RabbitMQ's Go client panics on an empty map.
            ["arguments"] = FieldValues.Encode(queue.Arguments.With("x-queue-type", queue.Kind.Type)),
            ["leader"] = RabbitIdentity.NodeName(leader),
            ["replicas"] = replicas.Select(RabbitIdentity.NodeName).ToArray(),
            ["message_count"] = (ulong)stats.Ready,
            ["consumer_count"] = (uint)stats.Consumers,
        };
    }
}
