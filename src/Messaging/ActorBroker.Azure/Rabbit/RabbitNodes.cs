using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.ServiceBus;
using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using Amqp.Framing;

namespace ActorBroker.Azure.Rabbit;

/// <summary>Opens the nodes of ordinary queues and exchanges, and creates the queues that their addresses ask for.</summary>
internal sealed class RabbitNodes(LinkUser user, BusConnection bus, ClientSdk sdk)
{
    /// <param name="terminus">Null for a message's own address, which creates no queue.</param>
    public async Task<LinkTarget> OpenTargetAsync(RabbitAddress address, Target? terminus)
    {
        if (address is { Declares: true, Queue: { } name } && terminus is not null)
        {
            await EnsureAsync(name, isDurable: terminus.Durable != 0);
        }

        var sink = new RoutedSink(user, address, bus);
        sink.Check();
        if (terminus is not null && address.Queue is { } reply && MessageRouter.IsReplyAddress(reply)
            && !await user.Queues.Outlets.Replies.ExistsAsync(reply))
        {
            throw QueueException.NoQueue(new(user.Session.VirtualHost, reply));
        }

        return sink;
    }

    public async Task<LinkTarget> OpenDynamicTargetAsync() =>
        new RoutedSink(user, RabbitAddress.OfQueue(await DeclareTemporaryAsync(isAutoDelete: false)), bus) { IsDynamic = true };

    public async Task<LinkSource> OpenSourceAsync(RabbitAddress address, ISourceLink link)
    {
        if (address.Queue is { } name)
        {
            await (address.Declares ? EnsureAsync(name, isDurable: ((Source)link.Request.Source).Durable != 0) : Task.CompletedTask);
            return await OpenQueueAsync(name, link, isDynamic: false);
        }

        if (!address.IsFirstFormat || address.Exchange is "")
        {
            throw new ConditionException(Conditions.InvalidField, "A receiver needs the address of a queue, such as /queues/NAME.");
        }

        // These checks come first, so that a rejected link leaves no queue behind.
        user.Session.Permissions.DemandExchange(AclOperation.Read, new(user.Session.VirtualHost, address.Exchange));
        await user.Session.GetExchangeAsync(address.Exchange);
        return await OpenTemporaryAsync(link, address);
    }

    public Task<LinkSource> OpenDynamicSourceAsync(ISourceLink link)
    {
        if (((Source)link.Request.Source).Capabilities?.Any(static one => one == DirectReplySource.Capability) != true)
        {
            return OpenTemporaryAsync(link, null);
        }

        return link.Request.SndSettleMode == SenderSettleMode.Settled
            ? Task.FromResult<LinkSource>(new DirectReplySource(user, link))
            : throw ConditionException.Unsupported("Direct replies cannot be acknowledged. Set snd-settle-mode to settled.");
    }

    private async Task<LinkSource> OpenTemporaryAsync(ISourceLink link, RabbitAddress? binding)
    {
        var name = await DeclareTemporaryAsync(isAutoDelete: true);
        try
        {
            if (binding is not null)
            {
                await user.Session.BindAsync(binding.Exchange, name, isToQueue: true, binding.Key ?? "", FieldTable.Empty);
            }

            return await OpenQueueAsync(name, link, isDynamic: binding is null);
        }
        catch
        {
            // A queue that has never had a consumer does not delete itself.
            await user.Session.DeleteQueueAsync(name);
            throw;
        }
    }

    private async Task<LinkSource> OpenQueueAsync(string name, ISourceLink link, bool isDynamic)
    {
        var receiver = await user.Session.OpenReceiverAsync(name);
        link.Closing.ThrowIfCancellationRequested();
        return await new QueueSource(user, receiver, link, bus.Errors, sdk) { IsDynamic = isDynamic }.OpenAsync();
    }

    private async Task<string> DeclareTemporaryAsync(bool isAutoDelete) =>
        (await user.Session.DeclareQueueAsync("", isDurable: false, isExclusive: true, isAutoDelete, FieldTable.Empty)).Queue.Name.Name;

    /// <summary>Creates a missing queue. As in RabbitMQ, that needs the permission even if it exists, with whatever arguments.</summary>
    private async Task EnsureAsync(string name, bool isDurable)
    {
        var entity = new EntityName(user.Session.VirtualHost, name);
        user.Session.Permissions.DemandQueue(AclOperation.Create, entity);
        if ((await user.Queues.Topology.GetCurrentAsync()).Queues.GetValueOrDefault(entity) is not { } queue || user.Queues.IsLost(queue))
        {
            await user.Session.DeclareQueueAsync(name, isDurable, isExclusive: false, isAutoDelete: false, FieldTable.Empty);
        }
    }
}
