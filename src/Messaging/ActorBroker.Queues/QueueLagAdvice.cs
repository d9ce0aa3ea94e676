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

    /// <summary>Returns a warning for each Event Grid subscription whose events wait for a failing destination.</summary>
    public static IEnumerable<string> FindFailing(
        IEnumerable<(QueueDefinition Queue, QueueStats Stats)> queues, IReadOnlyDictionary<Guid, string> failures) =>
        from one in queues
        let failure = failures.GetValueOrDefault(one.Queue.Id)
        let count = one.Stats.Bus?.Active + one.Stats.Bus?.Scheduled
        where failure is not null && count > 0
        orderby count descending
        select $"warning: {one.Queue.Name.AsQueue} has {count} undelivered event(s), because {failure}. "
            + "Fix the destination before they become dead letters";

    /// <summary>Returns the warning for a queue that an operator has paused.</summary>
    public static string OfPause(QueueDefinition queue, QueueStats stats) =>
        $"warning: {queue.Name.AsQueue} is paused, and has {stats.Ready} ready message(s). Resume it with actorbroker queues resume";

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
