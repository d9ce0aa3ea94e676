namespace ActorBroker.QueueSimulation;

/// <summary>An application's consumer, on top of a real <see cref="QueueReceiver"/>. Some of its jobs are long, and some fail.</summary>
internal sealed class Worker(Timeline timeline, Ledger ledger, SimulatedNode node, QueueDefinition queue, int number) : IDeliveryObserver
{
    private readonly QueueReceiver receiver = new(node.Service.Outlets.Queues.Of(queue), node.Service.Outlets.Queues);
    private readonly Dictionary<long, QueueDelivery> held = [];
    private readonly List<Task> calls = [];
    private Task? closing;
    private long lastTag;

    public SimulatedNode Node => node;

    public QueueDefinition Queue => queue;

    public int Prefetch { get; init; } = 50;

    /// <summary>Gets whether it acknowledges everything at once.</summary>
    public bool IsEager { get; init; }

    /// <summary>Gets whether it asks for each message, as with basic.get.</summary>
    public bool Polls { get; init; }

    public bool IsClosing { get; private set; }

    /// <summary>Gets or sets the offset that a stream's consumer expects.</summary>
    public long NextOffset { get; set; }

    public void Start() => Track(Polls ? PollAsync() : SubscribeAsync());

    /// <summary>Closes the consumer as a channel does, which requeues what it holds.</summary>
    public Task CloseAsync() => closing ??= CloseOnceAsync();

    public void OnDeliveries(QueueReceiver from, QueueDelivery[] deliveries)
    {
        foreach (var delivery in deliveries)
        {
            var tag = ++lastTag;
            held.Add(tag, delivery);
            ledger.OnDelivered(this, delivery);
            node.Process.After(IsEager ? 1 : timeline.Random.Next(timeline.Chance(0.15) ? 3000 : 150), () => Finish(tag));
        }

        if (held.Count > Prefetch)
        {
            timeline.Fail($"{this} holds {held.Count} messages with a prefetch of {Prefetch}");
        }
    }

    public void OnCanceled(QueueReceiver from, string reason) => timeline.Fail($"{this} was canceled: {reason}");

    public override string ToString() => $"worker {number} of {queue.Name.Name} on node {node.Id}";

    private void Track(Task call)
    {
        calls.Add(call);
        timeline.Watch(call);
    }

    private async Task SubscribeAsync()
    {
        timeline.Trace($"{this} subscribes as {receiver.Id}");
        var traits = new ConsumerTraits
        {
            Bus = queue.Kind.HasBusOperations ? new() : null,
            Start = queue.Kind.KeepsConsumedMessages ? new(0) : null,
        };
        await receiver.SubscribeAsync(traits, this);
        receiver.Grant(Prefetch, 1 << 30);
    }

    private async Task PollAsync()
    {
        for (; !IsClosing; await node.Process.DelayAsync(60))
        {
            OnDeliveries(receiver, held.Count < Prefetch ? (await receiver.GetAsync(isAutoAck: false)).Deliveries : []);
        }
    }

    private void Finish(long tag)
    {
        if (IsClosing || !held.Remove(tag, out var delivery))
        {
            return;
        }

        var settlement = IsEager || timeline.Chance(0.7) ? Settlement.Acknowledge
            : queue.Kind.HasBusOperations ? Settlement.Requeue
            : timeline.Pick(Settlement.Requeue, Settlement.Reject, Settlement.Unseen);
        ledger.OnSettled(this, delivery, settlement);
        if (queue.Kind.HasBusOperations || timeline.Chance(0.2))
        {
            Track(SettleAsync(delivery, settlement));
            receiver.Grant(Polls ? 0 : 1, 0);
        }
        else
        {
            receiver.Settle([delivery], settlement, Polls ? 0 : 1, 0);
        }
    }

    private async Task SettleAsync(QueueDelivery delivery, Settlement settlement)
    {
        var outcome = settlement == Settlement.Acknowledge ? BusOutcome.Complete : BusOutcome.Abandon;
        var client = node.Service.Outlets.Queues.Of(queue);
        var counts = delivery.Note.Bus is { LockToken: var token }
            ? await client.CallAsync(new ChangeEntity([new(token, outcome)], [])) is { LostLocks: null or [] }
            : await receiver.SettleAsync([delivery], settlement);
        if (settlement == Settlement.Acknowledge && counts)
        {
            ledger.OnStored(this, delivery);
        }
        else if (settlement == Settlement.Acknowledge && ledger.ExpectsClaims && !node.HasFailed && !queue.Kind.KeepsConsumedMessages)
        {
            timeline.Fail($"the acknowledgement of offset {delivery.Note.Offset} by {this} has failed");
        }
    }

    private async Task CloseOnceAsync()
    {
        IsClosing = true;
        await Task.WhenAll(calls);
        timeline.Trace($"{this} closes");
        await receiver.CancelAsync();
        foreach (var delivery in held.Values)
        {
            ledger.OnSettled(this, delivery, Settlement.Requeue);
            Track(queue.Kind.HasBusOperations ? SettleAsync(delivery, Settlement.Requeue) : Task.CompletedTask);
        }

        await Task.WhenAll([.. calls, receiver.CloseAsync()]);
    }
}
