using System.Buffers.Text;
using System.Security.Cryptography;
using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Channels;

/// <summary>Manages a channel's consumers and their deliveries.</summary>
internal sealed partial class ChannelConsumers(AmqpChannel channel)
{
    private readonly ChannelServices services = channel.Services;
    private readonly AmqpWriter output = channel.Services.Owner.Output;
    private readonly ushort number = channel.Number;
    private readonly Dictionary<string, ChannelConsumer> consumers = [];

    /// <summary>The consumers whose receivers are open, including canceled ones that still hold messages.</summary>
    private readonly HashSet<ChannelConsumer> holders = [];

    private readonly List<Task> closingReceivers = [];
    private readonly List<string> canceledTags = [];
    private ChannelConsumer? getter;
    private ReplyConsumer? replyConsumer;

    /// <summary>Gets the routing key of the channel's direct reply-to consumer; null if it has none.</summary>
    public string? ReplyAddress => replyConsumer?.Address;

    public int Prefetch => isGlobal ? shared.Limit : prefetch;

    public int Unacknowledged => ledger.Count;

    public ConsumerSummary[] Describe() => [.. consumers.Values.Select(static consumer => consumer.Subscription!)];

    /// <summary>Reports that the queue has ended a consumer.</summary>
    public void OnCanceled(ChannelConsumer consumer)
    {
        // A client would not restore a canceled consumer on another node. The connection is about to be closed instead.
        if (services.Queues.Context.Stopping.IsCancellationRequested)
        {
            return;
        }

        var wasGranting = consumer.IsGranting;
        Deactivate(consumer);
        if (wasGranting)
        {
            NotifyCanceled(consumer);
        }
    }

    private void NotifyCanceled(ChannelConsumer consumer)
    {
        if (services.Owner.AcceptsCancels)
        {
            canceledTags.Add(consumer.Subscription!.Tag);
            WriteCancels();
        }
    }

    /// <summary>A client that deletes the queue of its own consumer expects queue.delete-ok before basic.cancel.</summary>
    public void WriteCancels()
    {
        if (!channel.IsBusy && channel.IsOpen)
        {
            foreach (var tag in canceledTags)
            {
                output.Method(number, MethodId.BasicCancel).ShortString(tag).Flag(true).End();
            }

            canceledTags.Clear();
        }
    }

    public async Task ConsumeAsync(BasicConsume method)
    {
        var name = channel.Topology.ResolveQueue(method.Queue);
        var tag = method.Tag is "" ? $"amq.ctag-{Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(16))}" : method.Tag;
        if (consumers.ContainsKey(tag) || replyConsumer?.Tag == tag)
        {
            throw new AmqpException(ReplyCode.NotAllowed, $"attempt to reuse consumer tag '{tag}'");
        }

        if (name == MessageRouter.ReplyQueue)
        {
            ConsumeReplies(method, tag);
            return;
        }

        var receiver = await services.Session.OpenReceiverAsync(name);
        var traits = ConsumerArguments.TraitsOf(method.Arguments, receiver.Queue, method.IsAutoAck, services.NowMs) with
        {
            IsExclusive = method.IsExclusive,
        };
        CheckNewConsumer(method, receiver.Queue);
        services.Owner.ReserveObject();
        var limit = PrefetchOf(receiver.Queue, method.IsAutoAck);
        var consumer = new ChannelConsumer(channel, receiver, new(tag, name, limit, traits, method.Arguments));
        consumer.CheckedMs = services.NowMs;
        consumer.SharesPrefetch = isGlobal || !services.Owner.AdjustsPrefetch || receiver.Queue.SharesPrefetch;
        consumers.Add(tag, consumer);
        canceledTags.Remove(tag);
        holders.Add(consumer);
        services.ConsumerCount++;
        await receiver.SubscribeAsync(traits, consumer);
        channel.Reply(method, MethodId.BasicConsumeOk)?.ShortString(tag).End();
        if (consumer.IsActive)
        {
            consumer.IsGranting = true;
            consumer.OpenWindow();
            Schedule(consumer);
        }
        else
        {
            NotifyCanceled(consumer);
        }
    }

    private int PrefetchOf(QueueDefinition queue, bool isAutoAck) =>
        isAutoAck ? 0 : prefetch == 0 ? queue.Kind.DefaultPrefetch : prefetch;

    private void CheckNewConsumer(BasicConsume method, QueueDefinition queue)
    {
        if (isGlobal && !queue.Kind.SupportsGlobalPrefetch)
        {
            throw new AmqpException(ReplyCode.NotImplemented, $"{queue.Name.AsQueue} does not support global qos");
        }

        if (queue.Kind.KeepsConsumedMessages && (prefetch == 0 || method.IsAutoAck))
        {
            throw method.IsAutoAck
                ? new(ReplyCode.NotImplemented, $"automatic acknowledgement not supported by stream queues {queue.Name.AsQueue}")
                : AmqpException.Invalid($"consumer prefetch count is not set for stream {queue.Name.AsQueue}");
        }

        if (services.ConsumerCount >= services.Options.MaxConsumers)
        {
            throw new AmqpException(
                ReplyCode.NotAllowed,
                $"reached maximum ({services.Options.MaxConsumers}) of consumers per connection (amqp.max-consumers)");
        }
    }

    private void ConsumeReplies(BasicConsume method, string tag)
    {
        if (replyConsumer is not null || !method.IsAutoAck)
        {
            throw AmqpException.Invalid(replyConsumer is null ? "reply consumer cannot acknowledge" : "reply consumer already set");
        }

        replyConsumer = new(tag, services.Queues.Outlets.Replies.Open(message => services.Owner.Mailbox.Post(() => OnReply(tag, message))));
        channel.Reply(method, MethodId.BasicConsumeOk)?.ShortString(tag).End();
    }

    private void OnReply(string tag, QueueMessage message)
    {
        if (replyConsumer?.Tag != tag)
        {
            return;
        }

        if (services.UnsentDeliveryBytes > services.MaxBufferedBytes)
        {
            channel.Fail(AmqpException.Invalid($"the client has not read {services.UnsentDeliveryBytes} bytes, so replies are dropped"), 0);
            return;
        }

        var start = output.Position;
        WriteDeliver(tag, ledger.NextTag(), isRedelivered: false, message);
        services.WriteContent(number, FieldConversions.ToAmqp091(message.Properties), message.Body.Span);
        services.TrackDeliveries(start, null, 0);
    }

    private void CancelReplies()
    {
        if (replyConsumer is not null)
        {
            services.Queues.Outlets.Replies.Close(replyConsumer.Address);
            replyConsumer = null;
        }
    }

    public async Task CancelAsync(BasicCancel method)
    {
        if (replyConsumer?.Tag == method.Tag)
        {
            CancelReplies();
        }
        else if (consumers.TryGetValue(method.Tag, out var consumer))
        {
            // The deliveries that the queue has already sent arrive before its response.
            consumer.IsGranting = false;
            await consumer.Receiver.CancelAsync();
            Deactivate(consumer);
        }

        channel.Reply(method, MethodId.BasicCancelOk)?.ShortString(method.Tag).End();
    }

    public async Task GetAsync(BasicGet method)
    {
        await Task.WhenAny(services.FetchQuota.Resumed, channel.CloseTimedOut);
        var receiver = await services.Session.OpenReceiverAsync(channel.Topology.ResolveQueue(method.Queue));
        if (getter?.Receiver.Queue.Id != receiver.Queue.Id)
        {
            if (getter is not null)
            {
                Deactivate(getter);
            }

            holders.Add(getter = new(channel, receiver, null));
        }

        var (deliveries, remaining) = await getter.Receiver.GetAsync(method.IsAutoAck);
        if (deliveries is not [var delivery])
        {
            output.Method(number, MethodId.BasicGetEmpty).ShortString("").End();
            return;
        }

        var (tag, message, start) = (ledger.NextTag(), delivery.Message, output.Position);
        output.Method(number, MethodId.BasicGetOk).UInt64(tag).Flag(delivery.IsRedelivered)
            .ShortString(message.Exchange).ShortString(message.RoutingKey).Count(remaining).End();
        WriteContent(getter, delivery);
        services.FetchQuota.Add(output.Position - start);
        if (!method.IsAutoAck)
        {
            getter.Unsettled++;
            Track(tag, getter, delivery, services.NowMs);
        }

        // Pipelined requests must not pile up responses that the client does not read.
        await Task.WhenAny(services.Owner.WaitForOutputAsync(), channel.CloseTimedOut);
    }

    private void Deactivate(ChannelConsumer consumer)
    {
        if (consumer is { IsActive: true, Subscription.Tag: var tag } && consumers.Remove(tag))
        {
            services.ConsumerCount--;
            shared.Return(consumer);
        }

        (consumer.IsActive, consumer.IsGranting) = (false, false);
        Schedule(consumer);
    }

    private void CloseReceiver(ChannelConsumer consumer)
    {
        if (holders.Remove(consumer))
        {
            if (int.IsPow2(closingReceivers.Count))
            {
                closingReceivers.RemoveAll(static closing => closing.IsCompleted);
            }

            closingReceivers.Add(consumer.Receiver.CloseAsync());
        }
    }

    /// <summary>Requeues the unsettled messages, and completes when the settlements are stored.</summary>
    public Task CloseAsync()
    {
        CancelReplies();
        shared.Return(null);
        SendSettlements();
        services.ConsumerCount -= consumers.Count;
        consumers.Clear();
        ledger.Clear();
        foreach (var consumer in holders.ToList())
        {
            (consumer.IsActive, consumer.IsGranting) = (false, false);
            CloseReceiver(consumer);
        }

        return Task.WhenAll(closingReceivers);
    }

    private sealed record ReplyConsumer(string Tag, string Address);
}
