using ActorBroker.Model;
using ActorBroker.Queues.Coordination;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Feeds;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Standby;

namespace ActorBroker.Queues;

/// <summary>Repairs the feeds after a link's switch, and reports the messages that a failover may have lost between two queues.</summary>
/// <remarks>
/// A link copies a queue's progress and its log start independently of other queues' records. A message that has moved can therefore
/// be finished and deleted in one mirror, and missing from the next.
/// </remarks>
internal static class QueueTakeover
{
    private const int MaxNames = 10;

    /// <inheritdoc cref="IStandbyService.TakeOverAsync"/>
    public static async Task<IReadOnlyList<string>> RunAsync(
        ServiceContext context, TopologyStore topology, Takeover takeover, CancellationToken cancellation)
    {
        var notes = await FeedTakeover.RunAsync(context, takeover, cancellation).ConfigureAwait(false);
        return takeover.IsFailover
            ? [.. notes, .. DescribeLosses(await ReadAsync(topology, cancellation).ConfigureAwait(false), takeover)]
            : notes;
    }

    /// <summary>The service does not follow its topic until it has taken over.</summary>
    private static async Task<TopologyState> ReadAsync(TopologyStore topology, CancellationToken cancellation)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var following = topology.Topic.RunAsync(done.Token);
        try
        {
            return await topology.Topic.ReadAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            await done.CancelAsync().ConfigureAwait(false);
            await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static IEnumerable<string> DescribeLosses(TopologyState state, Takeover takeover)
    {
        var queues = state.QueuesByTopic.Values.OrderBy(static queue => queue.Topic, StringComparer.Ordinal).ToList();
        var used = queues.Where(queue => !takeover.IsEmpty(queue.Topic!)).ToLookup(static queue => DelayLevels.LevelOf(queue) is not null);
        if (used[false].Where(queue => !queue.IsStream && state.SettingsOf(queue).DeadLetterExchange is not null).ToList()
            is [_, ..] sources)
        {
            yield return $"Dead letters that left {Join(sources.ConvertAll(static queue => queue.Topic!))} shortly before the failover "
                + "are lost if the mirror of their destination was behind.";
        }

        if (used[false].Where(static queue => queue.Bus is not null).ToList() is [_, ..] entities)
        {
            yield return $"Messages that {Join(entities.ConvertAll(static queue => queue.Topic!))} passed on, deferred, dead-lettered "
                + "or activated shortly before the failover are lost if the mirror of the entity or of their destination was behind.";
        }

        if (used[true].Any())
        {
            yield return "Delayed messages that moved on shortly before the failover are lost if the mirror of their queue, or of the "
                + "next delay topic, was behind.";
        }

        if ((from queue in queues
             let partition = new TopicPartition(queue.Topic!, 0)
             let missing = (takeover.Latest is { } latest ? Takeover.StartOf(latest, partition) : 0) - takeover.EndOf(partition)
             where missing > 0
             select $"{queue.Topic} (at least {missing})").ToList() is [_, ..] behind)
        {
            yield return $"Messages are missing from the mirrors of {Join(behind)}. The old source may still have them.";
        }
    }

    private static string Join(List<string> names) =>
        string.Join(", ", names.Take(MaxNames)) + (names.Count > MaxNames ? $" and {names.Count - MaxNames} more queues" : "");
}
