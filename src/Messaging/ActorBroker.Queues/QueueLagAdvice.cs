using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues;

/// <summary>Explains why queues are behind.</summary>
internal static class QueueLagAdvice
{
    /// <summary>The age of the oldest message from which a queue is behind, as in the alert QueueLagHigh.</summary>
    private const long MinLagMs = 15 * 60_000;

    /// <summary>A queue's messages are often long jobs, so this is much longer than the limit for a consumer group.</summary>
    private const long StallMs = 5 * 60_000;

    /// <summary>Returns a warning for each queue that is behind, in the form that <c>doctor</c> parses, oldest lag first.</summary>
    public static IEnumerable<string> Find(IEnumerable<(QueueDefinition Queue, QueueStats Stats)> queues, long nowMs) =>
        from one in queues
        let lagMs = nowMs - one.Stats.OldestEnqueuedMs
        where lagMs >= MinLagMs && one.Stats.Problem is null
        let cause = Explain(one.Stats, nowMs)
        where cause is not null
        orderby lagMs descending
        select $"warning: {one.Queue.Name.AsQueue} is {Minutes(lagMs)} behind, because {cause}";

    private static string? Explain(QueueStats stats, long nowMs)
    {
        const string Describe = "actorbroker queues describe lists them";
        var stalledMs = nowMs - stats.Activity.ProgressMs;
        if (stats is { Consumers: 0, Unacknowledged: 0 })
        {
            // Messages that only rest, as in a dead-letter queue, are normal.
            return stalledMs >= StallMs && nowMs - stats.Activity.PublishedMs < StallMs
                ? "it keeps growing and has no consumers. Start its consumers, or set a length limit"
                : null;
        }

        if (stalledMs >= StallMs)
        {
            return $"its consumers hold {stats.Unacknowledged} message(s), and have finished none for {Minutes(stalledMs)}. "
                + $"Restart the consumers, which returns their messages; {Describe}";
        }

        return nowMs - stats.HeadEnqueuedMs >= MinLagMs
            ? "its consumers have a backlog. Add consumers, or speed them up"
            : $"a consumer has not acknowledged its oldest message. Check the consumers; {Describe}";
    }

    private static string Minutes(long? milliseconds) => $"{milliseconds / 60_000} minutes";
}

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
