using System.Collections.Concurrent;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Server.Fetching;

/// <summary>
/// The partitions of a fetch session. A partition is idle while the client has all its records and knows its offsets, and active
/// otherwise. Fetches read only the active ones. An idle partition has a one-shot subscription that outlives requests, so an
/// abandoned session costs each partition one notification.
/// </summary>
/// <remarks>
/// <see cref="Count"/>, <see cref="Update"/> and <see cref="Close"/> are thread-safe. All other members require <see cref="Gate"/>,
/// which replicas never take.
/// </remarks>
internal sealed class SessionPartitions
{
    private readonly Dictionary<FetchTargetKey, FetchTarget> byKey = [];
    private readonly ConcurrentQueue<FetchTarget> changed = new();
    private readonly IdleFetchCounter idle = new();

    /// <summary>The active partitions. Until <see cref="GetActive"/> tidies the list, it may be unsorted and have stale entries.</summary>
    private readonly List<ActiveEntry> active = [];

    private volatile Action? attached;
    private volatile int count;
    private FetchConditions conditions;
    private long lastOrder;
    private bool isSorted = true;
    private bool isClosed;

    public Lock Gate { get; } = new();

    public int Count => count;

    /// <summary>Adds, changes and removes partitions as a request specifies.</summary>
    public void Update(IEnumerable<FetchTarget> requested, IEnumerable<FetchTargetKey> forgotten)
    {
        lock (Gate)
        {
            foreach (var target in requested)
            {
                if (byKey.TryGetValue(target.Key, out var known))
                {
                    known.TakeOver(target);
                    Activate(known);
                }
                else
                {
                    byKey.Add(target.Key, target);
                    Append(target);
                }
            }

            foreach (var key in forgotten)
            {
                if (byKey.Remove(key, out var target))
                {
                    TryUnsubscribe(target);
                    target.Order = -1;
                }
            }

            count = byKey.Count;
        }
    }

    /// <summary>Cancels all subscriptions, and wakes and detaches a waiting fetch.</summary>
    public void Close()
    {
        lock (Gate)
        {
            isClosed = true;
            ActivateAll();
            Attach(null);
        }
    }

    /// <summary>Sets the one fetch that changes are reported to, unless the session is closed. Wakes the fetch that it replaces.</summary>
    public void Attach(Action? wake)
    {
        // The fence pairs with that of the queue: either the fetch collects a change, or the replica finds the fetch.
        Interlocked.Exchange(ref attached, isClosed ? null : wake)?.Invoke();
    }

    public bool IsAttached(Action wake) => ReferenceEquals(attached, wake);

    /// <summary>Returns copies of all partitions in read order, for a fetch that is no longer attached.</summary>
    public List<FetchTarget> CopyAll() => [.. byKey.Values.OrderBy(static target => target.Order).Select(static target => target.Copy())];

    /// <summary>Activates the idle partitions that have changed, and adds them to the wait of a parked fetch.</summary>
    public void CollectChanges(WaitingFetch? waiting)
    {
        while (changed.TryDequeue(out var target))
        {
            if (target.Subscription is not null)
            {
                Activate(target);
                waiting?.Add(target.Source!, target.Seen);
            }
        }
    }

    /// <summary>Returns the partitions to read, the least recently served first.</summary>
    public List<FetchTarget> GetActive(in FetchConditions current)
    {
        if (conditions != current)
        {
            conditions = current;
            ActivateAll();
        }

        active.RemoveAll(static entry => entry.IsStale);
        if (!isSorted)
        {
            active.Sort();
            isSorted = true;
        }

        return active.ConvertAll(static entry => entry.Target);
    }

    /// <summary>Makes the partitions idle in which a read found nothing that is left to report or to fetch.</summary>
    public void Settle(List<FetchTarget> targets, FetchRead read)
    {
        for (var i = 0; i < targets.Count; i++)
        {
            if (read.Partitions[i] is not { } data)
            {
                continue;
            }

            var target = targets[i];
            target.IsReported = !target.MustReport(data);
            if (target is { IsReported: true, IsCaughtUp: true, Source: { } source })
            {
                idle.Adjust(source.Traffic, 1);
                target.Subscription = new IdleSubscription(this, target, source.Readable);

                // Fires immediately if the partition has changed since the read began.
                source.Readable.Await(target.Subscription, target.Seen + 1);
            }
        }

        active.RemoveAll(static entry => entry.IsStale);
    }

    /// <summary>Moves a partition that was just served behind the others, so that none starves.</summary>
    public void MoveToEnd(FetchTarget target)
    {
        // A full fetch may list a partition twice. The session stores only the first entry.
        if (target.Order > 0)
        {
            Append(target);
        }
        else if (byKey.TryGetValue(target.Key, out var known))
        {
            Append(known);
        }
    }

    public void CountIdlePartitions() => idle.CountFetch();

    /// <summary>Makes the next response include every partition.</summary>
    public void ForgetReported()
    {
        foreach (var target in byKey.Values)
        {
            target.ToldHighWatermark = -1;
            Activate(target);
        }
    }

    private void Append(FetchTarget target)
    {
        target.Order = ++lastOrder;
        active.Add(new ActiveEntry(target.Order, target));
    }

    private void ActivateAll()
    {
        foreach (var target in byKey.Values)
        {
            Activate(target);
        }
    }

    private void Activate(FetchTarget target)
    {
        target.IsReported = false;
        if (TryUnsubscribe(target))
        {
            active.Add(new ActiveEntry(target.Order, target));
            isSorted = false;
        }
    }

    private bool TryUnsubscribe(FetchTarget target)
    {
        if (target.Subscription is not { } subscription)
        {
            return false;
        }

        subscription.Bytes.Forget(subscription);
        target.Subscription = null;
        idle.Adjust(target.Source!.Traffic, -1);
        return true;
    }

    private readonly record struct ActiveEntry(long Order, FetchTarget Target) : IComparable<ActiveEntry>
    {
        /// <summary>Gets whether the partition has moved, left the session or become idle.</summary>
        public bool IsStale => Target.Order != Order || Target.Subscription is not null;

        public int CompareTo(ActiveEntry other) => Order.CompareTo(other.Order);
    }

    private sealed class IdleSubscription(SessionPartitions session, FetchTarget target, ReadableBytes bytes) : FetchWait(bytes)
    {
        public override void Wake()
        {
            session.changed.Enqueue(target);
            session.attached?.Invoke();
        }
    }
}
