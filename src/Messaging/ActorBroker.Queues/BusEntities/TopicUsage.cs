using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.BusEntities;

/// <summary>What a topic's subscriptions hold. They report growth with each transfer, and are polled for what they have freed.</summary>
internal sealed class TopicUsage(HostServices services, QueueMailbox mailbox)
{
    /// <summary>How long a poll waits. A subscription that does not reply counts with its last known size.</summary>
    private const int TimeoutMs = 2000;

    /// <summary>The age of the sizes in lists of queues, which do not wait for a poll.</summary>
    private const int IntervalMs = 30_000;

    private readonly HashSet<Subscription> awaited = [];
    private Dictionary<Guid, Subscription>? subscriptions;
    private long wantedPoll = 1;
    private long startedPoll;
    private long completedPoll;
    private long startedMs;
    private (string Path, int Count)? fullest;

    public long Bytes { get; private set; }

    /// <summary>Gets the subscription with the most messages.</summary>
    public (string Path, int Count) Fullest => fullest ??=
        subscriptions?.Values.MaxBy(static one => one.Count) is { } found ? (found.Queue.Bus!.Path, found.Count) : ("", 0);

    /// <summary>Gets whether this leader has polled the subscriptions.</summary>
    public bool IsKnown => completedPoll > 0;

    /// <summary>Gets the number of the first poll that will see everything that has happened so far.</summary>
    public long NextPoll => startedPoll + 1;

    /// <summary>Returns whether a poll is complete. If not, it is requested.</summary>
    public bool TryAwait(long poll)
    {
        wantedPoll = Math.Max(wantedPoll, poll);
        return completedPoll >= poll;
    }

    public void Follow(List<QueueDefinition> current)
    {
        subscriptions = current.ToDictionary(static queue => queue.Id, queue => subscriptions?.GetValueOrDefault(queue.Id) ?? new(queue));
        Bytes = subscriptions.Values.Sum(static one => one.Bytes);
        fullest = null;
    }

    public void Report(Guid id, BusCounts? counts)
    {
        if (counts is not null && subscriptions!.TryGetValue(id, out var subscription))
        {
            Bytes += counts.Bytes - subscription.Bytes;
            subscription.Bytes = counts.Bytes;
            subscription.Count = counts.Messages;
            fullest = null;
        }
    }

    /// <summary>Starts and completes polls. A completed one brings another turn.</summary>
    public void EndTurn(long nowMs)
    {
        if (subscriptions is null)
        {
            return;
        }

        var elapsedMs = Math.Abs(nowMs - startedMs);
        if (completedPoll == startedPoll && (wantedPoll > startedPoll || (Bytes > 0 && elapsedMs >= IntervalMs)))
        {
            startedPoll++;
            startedMs = nowMs;
            elapsedMs = 0;
            subscriptions.Values.Where(static one => !one.IsPolled).ToList().ForEach(Poll);
        }

        if (completedPoll < startedPoll && (awaited.Count == 0 || elapsedMs >= TimeoutMs))
        {
            completedPoll = startedPoll;
            awaited.Clear();
            mailbox.Post();
        }
        else if (completedPoll < startedPoll || Bytes > 0)
        {
            mailbox.WakeAt(startedMs + (completedPoll < startedPoll ? TimeoutMs : IntervalMs), nowMs);
        }
    }

    private void Poll(Subscription subscription)
    {
        subscription.IsPolled = true;
        awaited.Add(subscription);
        var request = new DescribeQueue(IsUse: false, MayEstimate: true);
        services.Outlets.Queues.Of(subscription.Queue).Call(request, (reply, _) => mailbox.Post(() =>
        {
            subscription.IsPolled = false;
            awaited.Remove(subscription);
            Report(subscription.Queue.Id, reply.Stats?[0].Bus);
        }));
    }

    private sealed class Subscription(QueueDefinition queue)
    {
        public QueueDefinition Queue => queue;

        public long Bytes { get; set; }

        public int Count { get; set; }

        public bool IsPolled { get; set; }
    }
}
