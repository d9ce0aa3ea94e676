using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Sharing;

/// <summary>Holds a queue's messages for the members of its share group, under timed locks. This class is thread-safe.</summary>
internal sealed class SharedQueue(HostServices services, QueueDefinition queue) : ISharedQueue
{
    private const int IdleWakeDelayMs = 10;

    /// <summary>Replaces the message of a held delivery. Members get the records from the log.</summary>
    private static readonly QueueMessage NoMessage = new("", "", MessageProperties.None, default);

    private readonly QueueClient client = services.Outlets.Queues.Of(queue);
    private readonly QueueReceiver receiver = new(services.Outlets.Queues.Of(queue), services.Outlets.Queues);
    private readonly Lock gate = new();
    private readonly Dictionary<long, MessageLock> locks = [];
    private readonly SortedSet<long> withheld = [];
    private readonly Dictionary<string, Action> waiting = [];
    private volatile IReadOnlyList<string> ignored = [];
    private bool isWatching;
    private bool hasDelivered = true;
    private long nextExpiryMs = long.MaxValue;

    public QueueDefinition Definition => queue;

    public int LockCount
    {
        get
        {
            lock (gate)
            {
                return locks.Count;
            }
        }
    }

    public string? Problem => ignored is [_, ..] names && services.Outlets.Queues.Locate(queue) == services.Context.NodeId
        ? $"share group {queue.Topic} belongs to the {queue.Name.AsQueue}, which ignores its settings {string.Join(", ", names)}. "
            + "Delete them, and use the queue's arguments or a policy"
        : null;

    private long NowMs => services.Context.Time.NowMs();

    public async Task<IReadOnlyList<LockedMessage>> AcquireAsync(
        string member, int maxCount, int maxBytes, QueueLockRules rules, Action wake)
    {
        ignored = rules.IgnoredSettings;
        Expire();
        lock (gate)
        {
            if (TakeWithheld(member, maxCount, rules.LockMs) is [_, ..] earlier)
            {
                return earlier;
            }

            if ((maxCount = Math.Min(maxCount, rules.MaxLocks - locks.Count)) <= 0)
            {
                waiting[member] = wake;
                return [];
            }
        }

        QueueDelivery[] deliveries;
        try
        {
            (deliveries, _) = await receiver.GetAsync(isAutoAck: false, maxCount, maxBytes, isContiguous: true).ConfigureAwait(false);
        }
        catch (QueueException error)
        {
            throw new IOException(error.Message, error);
        }

        lock (gate)
        {
            if (deliveries is [])
            {
                waiting[member] = wake;
                _ = isWatching ? null : WatchAsync();
            }

            hasDelivered |= deliveries is not [];
            return Array.ConvertAll(deliveries, delivery =>
                Hold(member, delivery with { Message = NoMessage }, CountOf(delivery), rules.LockMs));
        }
    }

    public void Withhold(string member, IEnumerable<LockedMessage> messages)
    {
        lock (gate)
        {
            foreach (var (offset, _) in messages.Where(message => Holds(member, message.Offset)))
            {
                locks[offset] = locks[offset] with { Member = null };
                withheld.Add(offset);
            }
        }
    }

    public async Task<bool> SettleAsync(string member, IReadOnlyList<(long Offset, LockDecision Decision)> decisions, int lockMs)
    {
        Expire();
        ILookup<LockDecision, MessageLock> decided;
        lock (gate)
        {
            if (!decisions.All(one => Holds(member, one.Offset)))
            {
                return false;
            }

            decided = decisions.ToLookup(static one => one.Decision, one => Unlock(one.Offset));
            foreach (var renewed in decided[LockDecision.Renew])
            {
                Hold(member, renewed.Delivery, renewed.DeliveryCount, lockMs);
            }
        }

        var results = await Task.WhenAll(decided.Where(static same => same.Key != LockDecision.Renew).Select(same => receiver.SettleAsync(
            [.. same.Select(static held => held.Delivery)],
            same.Key switch
            {
                LockDecision.Accept => Settlement.Acknowledge,
                LockDecision.Release => Settlement.Requeue,
                _ => Settlement.Reject,
            }))).ConfigureAwait(false);
        WakeAll();
        return !results.Contains(false);
    }

    public void Release(string member)
    {
        lock (gate)
        {
            waiting.Remove(member);
        }

        Requeue(held => held.Member == member);
    }

    /// <summary>Requeues the messages whose locks have expired, and forgets those that the queue has taken back.</summary>
    public void Expire()
    {
        object? channel;
        lock (client.Gate)
        {
            channel = client.OpenChannel;
        }

        var nowMs = NowMs;
        lock (gate)
        {
            if (locks.Count == 0 || (nowMs < nextExpiryMs && locks.Values.First().Delivery.Channel == channel))
            {
                return;
            }
        }

        // A channel that has opened since it was read is not stale.
        Requeue(held => held.ExpiresMs <= nowMs || (held.Delivery.Channel != channel && !IsOpen(held.Delivery.Channel)));
    }

    private static short CountOf(QueueDelivery delivery) =>
        (short)Math.Clamp(delivery.Note.Returns + 1L, delivery.IsRedelivered ? 2 : 1, short.MaxValue);

    private bool IsOpen(object? channel)
    {
        lock (client.Gate)
        {
            return client.OpenChannel == channel;
        }
    }

    private bool Holds(string member, long offset) => locks.TryGetValue(offset, out var held) && held.Member == member;

    private LockedMessage Hold(string member, QueueDelivery delivery, short deliveryCount, int lockMs)
    {
        var held = locks[delivery.Note.Offset] = new(member, delivery, deliveryCount, NowMs + lockMs);
        withheld.Remove(delivery.Note.Offset);
        nextExpiryMs = Math.Min(nextExpiryMs, held.ExpiresMs);
        return new(delivery.Note.Offset, deliveryCount);
    }

    private MessageLock Unlock(long offset)
    {
        locks.Remove(offset, out var held);
        withheld.Remove(offset);
        return held;
    }

    private List<LockedMessage> TakeWithheld(string member, int maxCount, int lockMs)
    {
        List<LockedMessage> taken = [];
        for (var offset = withheld.Min; taken.Count < maxCount && withheld.Contains(offset); offset++)
        {
            taken.Add(Hold(member, locks[offset].Delivery, locks[offset].DeliveryCount, lockMs));
        }

        return taken;
    }

    private void Requeue(Func<MessageLock, bool> predicate)
    {
        List<QueueDelivery> returned;
        lock (gate)
        {
            returned = [.. locks.Values.Where(predicate).Select(static held => held.Delivery).OrderBy(static one => one.Note.Offset)];
            returned.ForEach(delivery => Unlock(delivery.Note.Offset));
            nextExpiryMs = locks.Values.Select(static held => held.ExpiresMs).DefaultIfEmpty(long.MaxValue).Min();
        }

        if (returned is not [])
        {
            receiver.Settle(returned, Settlement.Requeue);
            WakeAll();
        }
    }

    /// <summary>Wakes the members once the queue has a message, or has failed. The caller holds the lock.</summary>
    private async Task WatchAsync()
    {
        // A queue can have messages that it cannot hand out, such as expired ones behind a full dead-letter queue.
        var delayMs = hasDelivered ? 0 : IdleWakeDelayMs;
        (isWatching, hasDelivered) = (true, false);
        await Task.Delay(TimeSpan.FromMilliseconds(delayMs), services.Context.Time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await ((Task)client.CallAsync(new AwaitMessages())).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
        {
            isWatching = false;
        }

        WakeAll();
    }

    private void WakeAll()
    {
        Action[] woken;
        lock (gate)
        {
            woken = [.. waiting.Values];
            waiting.Clear();
        }

        Array.ForEach(woken, static wake => wake());
    }

    /// <param name="Member">Null while the message is withheld.</param>
    private readonly record struct MessageLock(string? Member, QueueDelivery Delivery, short DeliveryCount, long ExpiresMs);
}
