using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Queues;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Stomp.Wire;

namespace ActorBroker.Stomp.Sessions;

/// <summary>Manages a connection's subscriptions, and writes their messages.</summary>
internal sealed class StompSubscriptions(IStompPeer peer, QueueService service, QueueSession session, ConnectionQuota quota)
    : IDeliveryObserver
{
    private readonly Dictionary<string, StompSubscription> byTag = [];
    private readonly Dictionary<QueueReceiver, StompSubscription> byReceiver = [];
    private readonly HashSet<StompSubscription> changed = [];
    private readonly Queue<(long EndPosition, long Bytes, StompSubscription Subscription, long Credit)> unsent = [];
    private long lastNumber;

    public IReadOnlyCollection<StompSubscription> All => byTag.Values;

    /// <summary>Gets the part of the unsent output that is messages, whose memory their queues account for.</summary>
    public long UnsentBytes { get; private set; }

    public async Task SubscribeAsync(StompFrame frame, StompQueues queues)
    {
        var destination = StompDestination.Of(frame);
        if (frame["ack"] is not (null or "auto" or "client" or "client-individual"))
        {
            throw frame.Invalid("ack", "auto, client or client-individual");
        }

        if (frame["selector"] is not (null or ""))
        {
            throw new StompException("Invalid header", "Selectors are not implemented. Filter with a routing key instead.");
        }

        if (StompDestination.PrefixOf(frame["id"] ?? "") == StompDestination.TemporaryQueue)
        {
            throw frame.Invalid("id", $"a name that does not start with {StompDestination.TemporaryQueue}");
        }

        Reserve(frame);
        await OpenAsync(frame, await queues.PrepareSubscriptionAsync(destination, frame), ownsQueue: destination.Exchange is not "");
    }

    /// <summary>Returns the name of the private queue behind a /temp-queue address, to which the first call subscribes.</summary>
    public async ValueTask<string> OpenReplyQueueAsync(string address)
    {
        var frame = new StompFrame("SEND") { ["id"] = address };
        if (!byTag.ContainsKey(TagOf(frame)))
        {
            Reserve(frame);
            var (queue, _) = await session.DeclareQueueAsync("", isDurable: false, isExclusive: true, isAutoDelete: true, FieldTable.Empty);
            await OpenAsync(frame, queue.Name.Name, ownsQueue: true);
        }

        return byTag[TagOf(frame)].Summary.Queue;
    }

    public async Task UnsubscribeAsync(StompFrame frame)
    {
        if (!byTag.Remove(TagOf(frame), out var subscription))
        {
            throw new StompException("No subscription found", "UNSUBSCRIBE must have the id of an existing subscription.");
        }

        await subscription.CloseAsync();
        byReceiver.Remove(subscription.Receiver);
        if (subscription.OwnsQueue && StompQueues.IsDurable(frame))
        {
            await session.DeleteQueueAsync(subscription.Summary.Queue);
        }
    }

    /// <summary>Returns the message that an ACK or a NACK names; null if its subscription has ended and returned it.</summary>
    public (StompSubscription Subscription, long Number)? Find(StompFrame frame)
    {
        var usesId = frame["id"] is not null || (peer.Encoder.Version == StompVersion.V12 && frame["message-id"] is null);
        var header = usesId ? "id" : "message-id";
        if (frame.Require(header, "Missing header").Split($"@@{peer.SessionId}@@") is not [var tag, var text]
            || !long.TryParse(text, CultureInfo.InvariantCulture, out var number) || number > lastNumber)
        {
            throw frame.Invalid(header, "the id of a message that this connection has received");
        }

        return byTag.TryGetValue(tag, out var subscription) && number >= subscription.FirstNumber ? (subscription, number) : null;
    }

    /// <summary>Has a subscription's acknowledgements and credit sent at the end of this turn.</summary>
    public void Schedule(StompSubscription subscription) => changed.Add(subscription);

    public void OnSent(long position)
    {
        while (unsent.TryPeek(out var next) && next.EndPosition <= position)
        {
            UnsentBytes -= unsent.Dequeue().Bytes;
            next.Subscription.OnSent(next.Credit);
            Schedule(next.Subscription);
        }
    }

    public void Flush(bool grants)
    {
        quota.Update(service.Context.Time.NowMs());
        foreach (var subscription in changed)
        {
            subscription.Flush(grants && !quota.IsThrottled);
        }

        if (!quota.IsThrottled)
        {
            changed.Clear();
        }
    }

    /// <summary>Throws if the user has lost a permission, or an acknowledgement is overdue.</summary>
    public void Check()
    {
        foreach (var subscription in byTag.Values)
        {
            subscription.CheckPermission();
            subscription.Tick();
            if (subscription.HasBytesToGrant)
            {
                Schedule(subscription);
            }

            if (subscription.OldestMs is { } sentMs && subscription.TimeoutMs is > 0 and var timeoutMs
                && service.Context.Time.NowMs() - sentMs > timeoutMs)
            {
                var queue = subscription.Receiver.Queue;
                throw new StompException(
                    "precondition_failed", $"A message of {queue.Name.AsQueue} was not acknowledged within {timeoutMs} ms. "
                    + "Set amqp.consumer-timeout or the queue's x-consumer-timeout to change the limit.");
            }
        }
    }

    void IDeliveryObserver.OnDeliveries(QueueReceiver receiver, QueueDelivery[] deliveries) =>
        peer.Mailbox.Post(() => Deliver(receiver, deliveries));

    void IDeliveryObserver.OnCanceled(QueueReceiver receiver, string reason) => peer.Mailbox.Post(() =>
    {
        if (byReceiver.TryGetValue(receiver, out var subscription) && byTag.ContainsKey(subscription.Summary.Tag))
        {
            var detail = $"The subscription '{subscription.Id}' to {receiver.Queue.Name.AsQueue} has ended: {reason}";
            peer.Fail(new StompException("Server cancelled subscription", detail), null);
        }
    });

    /// <summary>Returns the consumer tag, as RabbitMQ builds it.</summary>
    private static string TagOf(StompFrame frame) => frame["id"] is null && frame["destination"] is { } destination
        ? $"Q_{destination}"
        : $"T_{frame.Require("id", "Missing destination or id")}";

    private static FieldTable ArgumentsOf(StompFrame frame)
    {
        object? start = frame[ConsumerArguments.StreamOffset]?.Split('=') switch
        {
            ["offset", var text] when long.TryParse(text, CultureInfo.InvariantCulture, out var offset) => offset,
            ["timestamp", var text] when long.TryParse(text, CultureInfo.InvariantCulture, out var seconds) => new FieldTimestamp(seconds),
            _ => frame[ConsumerArguments.StreamOffset],
        };
        (string Name, object? Value)[] arguments =
        [
            (ConsumerArguments.StreamOffset, start),
            (ConsumerArguments.Priority, frame.Number(ConsumerArguments.Priority, int.MinValue, int.MaxValue)),
            ("x-stream-filter", frame["x-stream-filter"]),
        ];
        return FieldTable.Of(Array.FindAll(arguments, static argument => argument.Value is not null));
    }

    private void Reserve(StompFrame frame)
    {
        if (!MessageConversions.IsShort(frame["id"] ?? ""))
        {
            throw frame.Invalid("id", $"at most {MessageDecoder.MaxShortBytes} bytes long");
        }

        if (byTag.ContainsKey(TagOf(frame)))
        {
            throw new StompException("Duplicated subscription identifier", $"The subscription '{TagOf(frame)[2..]}' already exists.");
        }

        if (byTag.Count >= service.Context.Options.Amqp.MaxConsumers)
        {
            throw new StompException("not_allowed", $"The connection already has {byTag.Count} subscriptions (amqp.max-consumers).");
        }

        peer.ReserveSubscription();
    }

    private async Task OpenAsync(StompFrame frame, string queue, bool ownsQueue)
    {
        var receiver = await session.OpenReceiverAsync(queue);
        var arguments = ArgumentsOf(frame);
        var traits = ConsumerArguments.TraitsOf(arguments, receiver.Queue, frame["ack"] is null or "auto", service.Context.Time.NowMs());
        var prefetch = (int)(frame.Number("prefetch-count", max: ushort.MaxValue) ?? 0);
        if (receiver.Queue.Kind.KeepsConsumedMessages && (prefetch == 0 || traits.IsAutoAck))
        {
            throw new StompException("precondition_failed", "A stream's subscription needs a prefetch-count, and ack:client.");
        }

        prefetch = traits.IsAutoAck ? 0 : prefetch == 0 ? receiver.Queue.Kind.DefaultPrefetch : prefetch;
        var subscription = new StompSubscription(
            session, receiver, new(TagOf(frame), queue, prefetch, traits, arguments), SessionConsumer.WindowBytesAfter(byTag.Count))
        {
            Id = frame["id"],
            IsCumulative = frame["ack"] == "client",
            OwnsQueue = ownsQueue,
            FirstNumber = lastNumber + 1,
        };
        byTag.Add(subscription.Summary.Tag, subscription);
        byReceiver.Add(receiver, subscription);
        await receiver.SubscribeAsync(traits, this);
        subscription.IsActive = true;
        subscription.OpenWindow();
        Schedule(subscription);
    }

    private void Deliver(QueueReceiver receiver, QueueDelivery[] deliveries)
    {
        // The queue has already deleted the messages of an automatic acknowledgement, so a closing subscription still gets them.
        if (byReceiver.GetValueOrDefault(receiver) is not (({ IsActive: true } or { Summary.Traits.IsAutoAck: true }) and var subscription))
        {
            return;
        }

        var isAutoAck = subscription.Summary.Traits.IsAutoAck;
        var start = peer.Output.Position;
        var nowMs = service.Context.Time.NowMs();
        subscription.OnReceived(deliveries.Length);
        foreach (var delivery in deliveries)
        {
            lastNumber++;
            var id = $"{subscription.Summary.Tag}@@{peer.SessionId}@@{lastNumber}";
            var frame = new StompFrame("MESSAGE")
            {
                ["subscription"] = subscription.Id,
                ["message-id"] = id,
                ["ack"] = !isAutoAck && peer.Encoder.Version == StompVersion.V12 ? id : null,
                ["redelivered"] = delivery.IsRedelivered ? "true" : "false",
            };
            StompMessages.Fill(frame, delivery.Message, subscription.PropertiesOf(delivery));
            peer.Encoder.Write(frame);
            if (!isAutoAck)
            {
                subscription.Track(lastNumber, delivery, nowMs);
            }
        }

        var bytes = peer.Output.Position - start;
        unsent.Enqueue((start + bytes, bytes, subscription, deliveries.Sum(static delivery => (long)delivery.Note.Bytes)));
        UnsentBytes += bytes;
        quota.Add(bytes);
    }
}
