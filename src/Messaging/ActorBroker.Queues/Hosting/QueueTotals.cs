using ActorBroker.Queues.Core;

namespace ActorBroker.Queues.Hosting;

/// <summary>The counters of all queues that have run on this node. They outlive the queues. This class is thread-safe.</summary>
internal sealed class QueueTotals
{
    private readonly Lock gate = new();
    private readonly QueueCounters sum = new();

    public QueueCounters Read()
    {
        lock (gate)
        {
            return sum with { };
        }
    }

    /// <summary>Adds what a queue has counted since its last report.</summary>
    public void Add(QueueCounters before, QueueCounters after)
    {
        if (before == after)
        {
            return;
        }

        lock (gate)
        {
            sum.Published += after.Published - before.Published;
            sum.Delivered += after.Delivered - before.Delivered;
            sum.Redelivered += after.Redelivered - before.Redelivered;
            sum.Acknowledged += after.Acknowledged - before.Acknowledged;
            sum.DeadLettered += after.DeadLettered - before.DeadLettered;
            sum.Dropped += after.Dropped - before.Dropped;
            sum.Overflowed += after.Overflowed - before.Overflowed;
        }
    }
}
