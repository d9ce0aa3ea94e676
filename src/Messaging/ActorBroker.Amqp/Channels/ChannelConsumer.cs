using ActorBroker.Queues;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Peers;

namespace ActorBroker.Amqp.Channels;

/// <summary>A channel's source of messages: a consumer, or the receiver of basic.get.</summary>
/// <param name="subscription">Null for basic.get.</param>
internal sealed class ChannelConsumer(AmqpChannel channel, QueueReceiver receiver, ConsumerSummary? subscription)
    : SessionConsumer(channel.Services.Session, receiver, subscription, WindowBytesAfter(channel.Services.ConsumerCount)), IDeliveryObserver
{
    /// <summary>Gets or sets whether its deliveries count against the channel's <see cref="SharedPrefetch"/>.</summary>
    public bool SharesPrefetch { get; set; }

    /// <summary>Gets or sets whether more messages can arrive. The receiver is closed when this is false and all are settled.</summary>
    public bool IsActive { get; set; } = true;

    /// <summary>Gets or sets whether the queue may send messages, which is the case from consume-ok until basic.cancel.</summary>
    public bool IsGranting { get; set; }

    public bool IsScheduled { get; set; }

    /// <summary>Gets or sets the time at which the user's permission was last checked.</summary>
    public long CheckedMs { get; set; }

    void IDeliveryObserver.OnDeliveries(QueueReceiver from, QueueDelivery[] deliveries) =>
        channel.Services.Owner.Mailbox.Post(() => channel.Consumers.OnDeliveries(this, deliveries));

    void IDeliveryObserver.OnCanceled(QueueReceiver from, string reason) =>
        channel.Services.Owner.Mailbox.Post(() => channel.Consumers.OnCanceled(this));

    protected override void OnChanged() => channel.Consumers.Schedule(this);
}
