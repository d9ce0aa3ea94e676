using ActorBroker.Model;
using ActorBroker.Model.Text;
using ActorBroker.Queues;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Stomp.Wire;

namespace ActorBroker.Stomp.Sessions;

/// <summary>Executes a connected client's frames, one at a time, in the connection's mailbox.</summary>
internal sealed class StompSession(IStompPeer peer, QueueService service, QueueSession session, string clientId)
{
    private readonly SessionPublisher publisher = session.CreatePublisher();
    private readonly StompQueues queues = new(service, session);

    /// <summary>The frames of each open transaction, starting with its BEGIN.</summary>
    private readonly Dictionary<string, List<StompFrame>> transactions = [];

    public string VirtualHost => session.VirtualHost;

    public StompReceipts Receipts { get; } = new(peer);

    public StompSubscriptions Subscriptions { get; } = new(peer, service, session, new(session, clientId, isProduce: false));

    public ConnectionQuota ProduceQuota { get; } = new(session, clientId, isProduce: true);

    public long TransactionBytes { get; private set; }

    public async Task ExecuteAsync(StompFrame frame)
    {
        switch (frame.Command)
        {
            case "SEND" or "ACK" or "NACK" when frame["transaction"] is not null:
                Buffer(frame);

                // A message's receipt promises that it is stored, so it waits for the commit.
                if (frame.Command == "SEND")
                {
                    return;
                }

                break;
            case "SEND":
                var (route, message) = await RouteAsync(frame);
                publisher.Publish(route, message, Receipts.Add(frame));
                return;
            case "ACK" or "NACK" when frame["receipt"] is not null:
                _ = ConfirmAsync(TakeDeliveries(frame), Receipts.Add(frame));
                return;
            case "ACK" or "NACK":
                if (Subscriptions.Find(frame) is var (subscription, number))
                {
                    var outcome = OutcomeOf(frame);
                    subscription.Take(number).ForEach(delivery => subscription.Settle(delivery, outcome));
                    Subscriptions.Schedule(subscription);
                }

                break;
            case "SUBSCRIBE":
                // The subscription's receipt must precede its messages.
                await Receipts.DrainAsync();
                await Subscriptions.SubscribeAsync(frame, queues);
                break;
            case "UNSUBSCRIBE":
                await Subscriptions.UnsubscribeAsync(frame);
                break;
            case "BEGIN":
                Begin(frame);
                break;
            case "COMMIT":
                await CommitAsync(frame);
                break;
            case "ABORT":
                EndTransaction(frame);
                break;
            default:
                throw new StompException("Bad command", $"A connected client cannot send '{TextInput.Excerpt(frame.Command)}'.");
        }

        Receipts.AddCompleted(frame);
    }

    /// <param name="grants">Whether the client can receive further messages.</param>
    public void EndTurn(bool grants)
    {
        publisher.Flush();
        Receipts.Flush();
        Subscriptions.Flush(grants);
        ProduceQuota.Update(service.Context.Time.NowMs());
    }

    /// <summary>Aborts the open transactions, and completes when the client's messages and acknowledgements are stored.</summary>
    public async Task CloseAsync()
    {
        transactions.Clear();
        TransactionBytes = 0;
        await Task.WhenAll([Receipts.DrainAsync(), .. Subscriptions.All.Select(static subscription => subscription.CloseAsync())]);
        await session.DisposeAsync();
    }

    private static Settlement OutcomeOf(StompFrame frame) =>
        frame.Command == "ACK" ? Settlement.Acknowledge : frame.Flag("requeue") == false ? Settlement.Reject : Settlement.Requeue;

    private async ValueTask<(MessageRoute Route, QueueMessage Message)> RouteAsync(StompFrame frame)
    {
        var destination = StompDestination.Of(frame);
        var properties = StompMessages.PropertiesOf(frame);
        await queues.EnsureAsync(destination, frame);
        if (properties.ReplyTo is { } address && StompDestination.PrefixOf(address) == StompDestination.TemporaryQueue)
        {
            properties = properties with { ReplyTo = await Subscriptions.OpenReplyQueueAsync(address) };
        }

        await service.Topology.GetCurrentAsync();
        var message = new QueueMessage(destination.Exchange, destination.Key, properties, frame.Body);
        var route = publisher.Route(ref message);
        ProduceQuota.Add(message.Footprint - QueueMessage.OverheadBytes);
        if (route.Count == 0 && destination.Prefix is StompDestination.ExistingQueue
            && (frame["receipt"] ?? frame["transaction"]) is not null)
        {
            throw QueueException.NoQueue(new(session.VirtualHost, destination.Key));
        }

        return (route, message);
    }

    private PendingAck TakeDeliveries(StompFrame frame) => Subscriptions.Find(frame) is var (subscription, number)
        ? new(subscription, OutcomeOf(frame), subscription.Take(number))
        : throw new StompException("Subscription not found", $"{frame.Command} names a message that UNSUBSCRIBE has already requeued.");

    private async Task ConfirmAsync(PendingAck ack, Publication result)
    {
        Subscriptions.Schedule(ack.Subscription);
        var isStored = await ack.Subscription.SettleAsync(ack.Deliveries, ack.Outcome);
        result.Complete(isStored ? PublishOutcome.Stored : PublishOutcome.Unknown, "the queue has not stored the acknowledgement");
    }

    private List<StompFrame> TransactionOf(StompFrame frame) =>
        transactions.GetValueOrDefault(frame.Require("transaction", "Missing transaction"))
        ?? throw new StompException("Bad transaction", $"The transaction '{TextInput.Excerpt(frame["transaction"]!)}' is not open.");

    private void Begin(StompFrame frame)
    {
        var id = frame.Require("transaction", "Missing transaction");
        if (!transactions.TryAdd(id, []))
        {
            throw new StompException("Bad transaction", $"The transaction '{TextInput.Excerpt(id)}' is already open.");
        }

        Buffer(frame);
    }

    private void Buffer(StompFrame frame)
    {
        TransactionOf(frame).Add(frame);
        TransactionBytes += frame.Footprint;
        var maxBytes = 4L * Math.Max(service.Context.Options.Queues.MaxMessageBytes, service.Context.Options.Amqp.MaxUnconfirmedBytes);
        if (TransactionBytes > maxBytes)
        {
            throw new StompException(
                "Bad transaction",
                $"The open transactions exceed {maxBytes} bytes. Commit more often, or raise amqp.max-unconfirmed-size.");
        }
    }

    private void EndTransaction(StompFrame frame)
    {
        TransactionBytes -= TransactionOf(frame).Sum(static buffered => (long)buffered.Footprint);
        transactions.Remove(frame["transaction"]!);
    }

    /// <summary>Checks every frame first. It stores messages before acknowledgements, so that a failure in between loses nothing.</summary>
    private async Task CommitAsync(StompFrame commit)
    {
        var frames = TransactionOf(commit);
        var acks = frames.FindAll(static frame => frame.Command is "ACK" or "NACK").ConvertAll(TakeDeliveries);
        var sends = new List<(StompFrame Frame, (MessageRoute Route, QueueMessage Message) Routed)>();
        foreach (var frame in frames.Where(static frame => frame.Command == "SEND"))
        {
            sends.Add((frame, await RouteAsync(frame)));
        }

        EndTransaction(commit);
        sends.ForEach(send => publisher.Publish(send.Routed.Route, send.Routed.Message, Receipts.Add(send.Frame)));
        await (acks is [] ? Task.CompletedTask : Receipts.DrainAsync());
        foreach (var ack in Receipts.HasFailed ? [] : acks)
        {
            _ = ConfirmAsync(ack, Receipts.Add(new("ACK")));
        }
    }

    private sealed record PendingAck(StompSubscription Subscription, Settlement Outcome, List<QueueDelivery> Deliveries);
}
