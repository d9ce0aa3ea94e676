using ActorBroker.Queues;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Deliveries;

/// <summary>Receives a subscription's events from its entity, sends each one, and settles it. This class is thread-safe.</summary>
/// <remarks>The entity keeps the attempts and their times, so a pump can be replaced at any moment.</remarks>
/// <param name="report">Gets the reason of each failure, and null after a success.</param>
/// <param name="aborting">Cancels the attempts in flight.</param>
internal sealed class SubscriptionPump(
    QueueService queues, QueueDefinition queue, IEventDestination destination, Action<string?> report, CancellationToken aborting)
    : IDeliveryObserver
{
    private const long WindowBytes = 32 << 20;

    /// <summary>Fewer settlements wait for the next tick, and so share a write.</summary>
    private const int MaxUnsettled = 512;

    private readonly Lock gate = new();
    private readonly QueueClient client = queues.Outlets.Queues.Of(queue);
    private readonly PushWindow window = new();
    private readonly List<LockSettlement> unsettled = [];
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource? drained;
    private QueueReceiver? receiver;
    private long returnedBytes = WindowBytes;
    private int inFlight;
    private int settling;
    private long attempts;

    /// <summary>Gets a number that changes with each attempt; null if no event is being sent or settled.</summary>
    public long? Activity
    {
        get
        {
            lock (gate)
            {
                return inFlight + settling + unsettled.Count > 0 ? attempts : null;
            }
        }
    }

    /// <inheritdoc cref="PushWindow.ProbeAtMs"/>
    public long ProbeAtMs => window.ProbeAtMs;

    /// <summary>Delivers until it is stopped or the entity ends it, and then finishes the attempts in flight.</summary>
    /// <exception cref="QueueException">The entity is unavailable.</exception>
    public async Task RunAsync(Action subscribed, CancellationToken stopping)
    {
        var opened = new QueueReceiver(client, queues.Outlets.Queues);
        try
        {
            await opened.SubscribeAsync(new() { Bus = new() }, this);
            Volatile.Write(ref receiver, opened);
            Replenish();
            subscribed();
            await ended.Task.WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await opened.CancelAsync();
            lock (gate)
            {
                receiver = null;
                drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }

            Flush();
            await drained.Task;
        }
        finally
        {
            await opened.CloseAsync();
        }
    }

    /// <summary>Stores the results so far, and asks for more events.</summary>
    public void Tick(int maxInFlight)
    {
        lock (gate)
        {
            window.Review(inFlight, maxInFlight, queues.Shared.NowMs);
        }

        Replenish();
        Flush();
    }

    void IDeliveryObserver.OnDeliveries(QueueReceiver from, QueueDelivery[] deliveries)
    {
        lock (gate)
        {
            inFlight += deliveries.Length;
        }

        _ = Task.Run(() => Array.ForEach(deliveries, delivery => _ = DeliverAsync(delivery)), CancellationToken.None);
    }

    void IDeliveryObserver.OnCanceled(QueueReceiver from, string reason) => ended.TrySetResult();

    private async Task DeliverAsync(QueueDelivery delivery)
    {
        var token = delivery.Note.Bus!.LockToken;
        var failure = await AttemptAsync(delivery);
        var nowMs = queues.Shared.NowMs;
        var settlement = failure is null ? new(token, BusOutcome.Complete)
            : aborting.IsCancellationRequested ? new(token, BusOutcome.Release)
            : failure.ToSettlement(token, delivery.Note.Returns, nowMs);
        report(failure?.Detail);
        bool needsCredit, mustFlush;
        lock (gate)
        {
            unsettled.Add(settlement);
            window.Complete(failure?.IsOutage == true, nowMs);
            returnedBytes += delivery.Note.Bytes;
            inFlight--;
            attempts++;
            needsCredit = window.IsLow || returnedBytes >= WindowBytes / 4;
            mustFlush = unsettled.Count >= MaxUnsettled || drained is not null;
        }

        if (needsCredit)
        {
            Replenish();
        }

        if (mustFlush)
        {
            Flush();
        }
    }

    private async Task<DeliveryFailure?> AttemptAsync(QueueDelivery delivery)
    {
        try
        {
            return await destination.SendAsync(OutgoingEvent.Of(delivery, queue.Bus!.Grid!.Schema), aborting);
        }
        catch (Exception error)
        {
            // Whatever one event causes, it must get a settlement and return its credit.
            return new(error is FormatException ? "BadRequest" : "InternalError", error.Message.TrimEnd('.'))
            {
                IsFinal = error is FormatException,
            };
        }
    }

    private void Replenish()
    {
        QueueReceiver? current;
        long messages, bytes;
        lock (gate)
        {
            current = receiver;
            if (current is null)
            {
                return;
            }

            messages = window.TakeCredit(queues.Shared.NowMs);
            bytes = returnedBytes;
            returnedBytes = 0;
        }

        if (messages + bytes > 0)
        {
            current.Grant(messages, bytes);
        }
    }

    private void Flush()
    {
        LockSettlement[] batch;
        lock (gate)
        {
            if (unsettled.Count == 0)
            {
                SignalIfDrained();
                return;
            }

            batch = [.. unsettled];
            unsettled.Clear();
            settling++;
        }

        // If this fails, the locks expire, and the events are delivered again.
        client.Call(new ChangeEntity(batch, []), (_, _) =>
        {
            lock (gate)
            {
                settling--;
                SignalIfDrained();
            }
        });
    }

    private void SignalIfDrained()
    {
        if (inFlight + settling + unsettled.Count == 0)
        {
            drained?.TrySetResult();
        }
    }
}
