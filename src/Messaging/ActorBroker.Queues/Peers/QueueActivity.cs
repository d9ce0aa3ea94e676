namespace ActorBroker.Queues.Peers;

/// <summary>When a queue's counts last changed on its present leader.</summary>
/// <param name="ProgressMs">When a message last left, the queue was last empty, or it got its first consumer.</param>
/// <param name="PublishedMs">When a message last arrived; null if none has.</param>
internal readonly record struct QueueActivity(long ProgressMs, long? PublishedMs)
{
    public static QueueActivity After(QueueStats? before, QueueStats now, long nowMs)
    {
        var hasProgress = before is null || before.OldestEnqueuedMs is null || Finished(before) != Finished(now)
            || (before.Consumers == 0 && now.Consumers > 0);
        return new(
            hasProgress ? nowMs : before!.Activity.ProgressMs,
            now.Counters.Published > (before?.Counters.Published ?? 0) ? nowMs : before?.Activity.PublishedMs);
    }

    private static long Finished(QueueStats stats) => stats.Counters.Acknowledged + stats.Counters.PushedAutoAck
        + stats.Counters.PulledAutoAck + stats.Counters.DeadLettered + stats.Counters.Dropped;
}
