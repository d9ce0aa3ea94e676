using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Channels;

/// <summary>Executes a channel's exchange and queue methods.</summary>
internal sealed class ChannelTopology(AmqpChannel channel)
{
    private readonly ChannelServices services = channel.Services;
    private string? lastDeclared;

    /// <summary>RabbitMQ removes line breaks from the names in declarations, deletions and bindings.</summary>
    private static string Clean(string name) =>
        name.Replace("\r", "", StringComparison.Ordinal).Replace("\n", "", StringComparison.Ordinal);

    /// <summary>An empty name stands for the queue that the channel has declared last.</summary>
    public string ResolveQueue(string name) =>
        name is not "" ? name : lastDeclared ?? throw new AmqpException(ReplyCode.NotFound, "no previously declared queue");

    public async Task DeclareAsync(ExchangeDeclare method)
    {
        var name = Clean(method.Exchange);
        await (method.IsPassive
            ? services.Session.GetExchangeAsync(name).AsTask()
            : services.Session.DeclareExchangeAsync(
                name, method.Type, method.IsDurable, method.IsAutoDelete, method.IsInternal, method.Arguments));
        channel.Reply(method, MethodId.ExchangeDeclareOk)?.End();
    }

    public async Task DeleteAsync(ExchangeDelete method)
    {
        await services.Session.DeleteExchangeAsync(Clean(method.Exchange), method.IfUnused);
        channel.Reply(method, MethodId.ExchangeDeleteOk)?.End();
    }

    public async Task ChangeBindingAsync(BindingMethod method)
    {
        var isToQueue = method.Id is MethodId.QueueBind or MethodId.QueueUnbind;
        var (source, destination) = (Clean(method.Source), Clean(isToQueue ? ResolveQueue(method.Destination) : method.Destination));
        var key = isToQueue && method is { Destination: "", RoutingKey: "" } ? destination : method.RoutingKey;
        await (method.Id is MethodId.QueueBind or MethodId.ExchangeBind
            ? services.Session.BindAsync(source, destination, isToQueue, key, method.Arguments)
            : services.Session.UnbindAsync(source, destination, isToQueue, key, method.Arguments));
        var response = method.Id switch
        {
            MethodId.QueueBind => MethodId.QueueBindOk,
            MethodId.QueueUnbind => MethodId.QueueUnbindOk,
            MethodId.ExchangeBind => MethodId.ExchangeBindOk,
            _ => MethodId.ExchangeUnbindOk,
        };
        channel.Reply(method, response)?.End();
    }

    public async Task DeclareAsync(QueueDeclare method)
    {
        var (name, messages, consumerCount) = (Clean(method.Queue), 0L, 1);
        if (MessageRouter.IsReplyAddress(name))
        {
            // A responder checks whether the requester is still there.
            if (!await services.Queues.Outlets.Replies.ExistsAsync(name))
            {
                throw QueueException.NoQueue(new(services.Session.VirtualHost, name));
            }
        }
        else if (name != MessageRouter.ReplyQueue)
        {
            var (queue, stats) = await (method.IsPassive
                ? services.Session.DescribeQueueAsync(name)
                : services.Session.DeclareQueueAsync(name, method.IsDurable, method.IsExclusive, method.IsAutoDelete, method.Arguments));
            (name, messages, consumerCount) = (queue.Name.Name, stats.Ready, stats.Consumers);
        }

        lastDeclared = name;
        channel.Reply(method, MethodId.QueueDeclareOk)?.ShortString(name).Count(messages).Count(consumerCount).End();
    }

    public async Task PurgeAsync(QueuePurge method)
    {
        var count = await services.Session.PurgeAsync(ResolveQueue(method.Queue));
        channel.Reply(method, MethodId.QueuePurgeOk)?.Count(count).End();
    }

    public async Task DeleteAsync(QueueDelete method)
    {
        var count = await services.Session.DeleteQueueAsync(Clean(ResolveQueue(method.Queue)), method.IfUnused, method.IfEmpty);
        channel.Reply(method, MethodId.QueueDeleteOk)?.Count(count).End();
    }
}
