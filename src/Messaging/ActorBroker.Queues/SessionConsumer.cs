using ActorBroker.Client;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues;

/// <summary>One user's consumer of a queue, for every protocol. It batches settlements and credit. This class is not thread-safe.</summary>
/// <param name="subscription">Null for a client that gets messages on request.</param>
/// <param name="windowBytes">The footprint of the deliveries that may be on their way to the socket.</param>
internal class SessionConsumer(QueueSession session, QueueReceiver receiver, ConsumerSummary? subscription, int windowBytes)
{
    public const long Unlimited = 1L << 50;

    private const int MaxWindowBytes = 1 << 20;
    private const int MinWindowBytes = 4096;

    /// <summary>The number of a connection's consumers that get the full window.</summary>
    private const int FullWindows = 16;

    /// <summary>Replaces a message that has been sent, so that an unsettled delivery does not keep its body in memory.</summary>
    private static readonly QueueMessage Sent = new("", "", MessageProperties.None, default);

    private readonly List<QueueDelivery> settled = [];
    private Settlement settlement;
    private long returnedBytes;
    private object? policies;
    private long timeoutMs;
    private bool isGrantDue;

    public QueueReceiver Receiver => receiver;

    public ConsumerSummary? Subscription => subscription;

    public bool IsAutoAck { get; } = subscription?.Traits.IsAutoAck ?? false;

    public QueueKind Kind { get; } = receiver.Queue.Kind;

    /// <summary>Gets the number of messages that the queue may still send.</summary>
    public long Credit { get; private set; }

    /// <summary>Gets whether the credit is being withdrawn, during which none may be granted.</summary>
    public bool IsDraining { get; private set; }

    /// <summary>Gets or sets the number of messages that have arrived and are not settled.</summary>
    public int Unsettled { get; set; }

    /// <summary>Gets whether enough deliveries have been sent to be worth a grant.</summary>
    public bool HasBytesToGrant => returnedBytes >= (isGrantDue ? 1 : windowBytes / 4);

    /// <summary>Gets the time in milliseconds within which a delivery must be settled; 0 for no limit.</summary>
    public long TimeoutMs
    {
        get
        {
            var service = session.Service;
            var state = service.Topology.State;
            if (!ReferenceEquals(policies, state.AllPolicies))
            {
                policies = state.AllPolicies;
                timeoutMs = (subscription is null ? null : ConsumerArguments.TimeoutOf(subscription.Arguments))
                    ?? state.SettingsOf(receiver.Queue).ConsumerTimeoutMs ?? service.Context.Options.Amqp.ConsumerTimeoutMs;
            }

            return timeoutMs;
        }
    }

    /// <summary>Returns the window of a connection's next consumer, in bytes.</summary>
    public static int WindowBytesAfter(int consumers) =>
        Math.Clamp(FullWindows * MaxWindowBytes / (consumers + 1), MinWindowBytes, MaxWindowBytes);

    /// <summary>Returns what is needed to settle a delivery that has been sent.</summary>
    public static QueueDelivery WithoutMessage(in QueueDelivery delivery) => delivery with { Message = Sent };

    /// <summary>Returns a delivery's properties, with the headers that its queue adds.</summary>
    public MessageProperties PropertiesOf(in QueueDelivery delivery)
    {
        var properties = delivery.Message.Properties;
        if (Kind.CountsDeliveries && delivery.Note.Returns > 0)
        {
            return properties.WithHeader(MessageConversions.DeliveryCount, (long)delivery.Note.Returns);
        }

        return Kind.KeepsConsumedMessages ? properties.WithHeader(ConsumerArguments.StreamOffset, delivery.Note.Offset) : properties;
    }

    /// <exception cref="QueueException">The user may no longer read the queue.</exception>
    public void CheckPermission() => session.Permissions.DemandQueue(AclOperation.Read, receiver.Queue.Name);

    public void SetPrefetch(int limit) => subscription = subscription! with { Prefetch = limit };

    /// <summary>Has the next grant include the whole window. Call it once, after the queue has accepted the consumer.</summary>
    public void OpenWindow() => returnedBytes = windowBytes;

    public void OnReceived(int count)
    {
        Credit -= count;
        Unsettled += IsAutoAck ? 0 : count;
    }

    /// <summary>Has the next grant return even a few bytes, because the queue counts them as memory until then.</summary>
    public void Tick() => isGrantDue = returnedBytes > 0;

    /// <summary>Returns the <see cref="DeliveryNote.Bytes"/> of deliveries that have left the node to the window.</summary>
    public void OnSent(long bytes)
    {
        returnedBytes += bytes;
        if (HasBytesToGrant)
        {
            OnChanged();
        }
    }

    /// <summary>Collects a settlement for the next <see cref="Grant"/> or <see cref="SendSettlements"/>.</summary>
    public void Settle(in QueueDelivery delivery, Settlement outcome)
    {
        if (outcome != settlement)
        {
            SendSettlements();
            settlement = outcome;
        }

        settled.Add(delivery);
        Unsettled--;
        OnChanged();
    }

    /// <summary>Settles deliveries after the collected ones, and returns whether that is stored for all of them.</summary>
    /// <param name="annotations">The headers that a returned or rejected message gets, if its queue supports that.</param>
    public Task<bool> SettleAsync(IReadOnlyCollection<QueueDelivery> deliveries, Settlement outcome, FieldTable? annotations = null)
    {
        SendSettlements();
        Unsettled -= deliveries.Count;
        var isKept = Kind.KeepsAnnotations && session.Service.Context.ServicesVersion >= EntryAnnotations.MinVersion;
        return receiver.SettleAsync(deliveries, outcome, isKept ? annotations : null);
    }

    public void SendSettlements()
    {
        if (settled.Count > 0)
        {
            receiver.Settle(settled, settlement);
            settled.Clear();
        }
    }

    /// <summary>Sends the settlements, and raises or lowers the queue's credit to what the limits leave.</summary>
    /// <param name="limit">What the protocol's own limit leaves, such as a link's credit. The prefetch applies too.</param>
    /// <param name="isThrottled">Whether the user is over the fetch quota. The window then shrinks with each delivery.</param>
    public void Grant(long limit, bool isThrottled = false)
    {
        var wanted = Math.Min(limit, subscription!.Prefetch > 0 ? subscription.Prefetch - Unsettled : Unlimited);
        var messages = wanted == Unlimited && Credit > Unlimited / 2 ? 0 : wanted - Credit;
        var bytes = !isThrottled && (messages > 0 || HasBytesToGrant) ? returnedBytes : 0;
        Credit += messages;
        returnedBytes -= bytes;
        isGrantDue = false;
        if (settled.Count > 0)
        {
            receiver.Settle(settled, settlement, messages, bytes);
            settled.Clear();
        }
        else if (messages != 0 || bytes != 0)
        {
            receiver.Grant(messages, bytes);
        }
    }

    /// <summary>Withdraws the credit, and completes in a later turn, after the deliveries that it has allowed.</summary>
    public async Task DrainAsync()
    {
        IsDraining = true;
        await receiver.DrainAsync().ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.ForceYielding);
        IsDraining = false;
        Credit = 0;
    }

    public void TrimExcess() => settled.TrimExcess();

    /// <summary>Called when there are settlements or bytes for the next <see cref="Grant"/>.</summary>
    protected virtual void OnChanged()
    {
    }
}
