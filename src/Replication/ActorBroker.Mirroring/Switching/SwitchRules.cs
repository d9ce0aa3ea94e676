using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Mirroring.Switching;

/// <summary>The pure decisions of promote and failover. They depend only on metadata and observations, so any broker can resume.</summary>
internal static class SwitchRules
{
    private const long ProducerIdRange = 1L << 40;

    /// <summary>Returns what keeps a topic from being promoted without loss; empty if nothing does.</summary>
    /// <param name="sourceEnds">The source's log end offsets, by local topic name.</param>
    public static IEnumerable<string> Blockers(
        MirrorView topic, IReadOnlyDictionary<TopicPartition, MirrorLeaderStatus> leaders,
        IReadOnlyDictionary<TopicPartition, long> sourceEnds)
    {
        if (sourceEnds.ContainsKey(new(topic.Name, topic.Topic.Partitions.Count)))
        {
            yield return $"{topic.Name} has new partitions on the source.";
        }

        foreach (var partition in topic.Partitions)
        {
            var sourceEnd = sourceEnds.GetValueOrDefault(partition, -1);
            if (BlockerOf(topic.StateOf(partition), leaders.GetValueOrDefault(partition), sourceEnd) is { } blocker)
            {
                yield return $"{partition} {blocker}";
            }
        }
    }

    /// <summary>Returns the change that stops fetching and records the source's last known ends. It cannot be undone.</summary>
    public static MirrorChange Seal(MirrorView topic, bool isFailover, Func<TopicPartition, long?> sourceEndOf) =>
        topic.MoveTo(MirrorState.Sealing) with
        {
            IsFailover = isFailover,
            Partitions =
            [
                .. topic.Partitions.Select(partition => new MirrorPartitionChange(
                    partition.Partition, topic.StateOf(partition),
                    topic.StateOf(partition) with { SwitchOffset = -1, SourceEndOffset = sourceEndOf(partition) ?? -1 })),
            ],
        };

    /// <summary>
    /// Returns the sealed topics of a link that can accept producers. A service starts when its state is writable, so these topics wait
    /// until the others have switched.
    /// </summary>
    public static List<MirrorView> Openable(List<MirrorView> topics, Inventory services)
    {
        var switching = topics.Where(static topic => topic.State is MirrorState.Promoting or MirrorState.Sealing)
            .ToLookup(topic => services.FindOwned(topic.Name) is { IsState: true });
        return [.. switching[!switching.Contains(false)].Where(static topic =>
            topic.State == MirrorState.Sealing && topic.Partitions.All(partition => topic.StateOf(partition).SwitchOffset >= 0))];
    }

    /// <summary>Returns a floor in the next range of producer ids, which the source does not reach even if it keeps running.</summary>
    /// <param name="linkId">Selects a point in the range's lower half, to separate clusters that do not know each other's floors.</param>
    public static long ProducerIdFloorAbove(long highestSourceId, Guid linkId) =>
        // A client can put any id in a batch, and must not use up the cluster's ids that way.
        (((Math.Clamp(highestSourceId, 0, long.MaxValue / 2) / ProducerIdRange) + 1) * ProducerIdRange)
        + (BitConverter.ToInt64(linkId.ToByteArray()) & ((ProducerIdRange / 2) - 1));

    /// <summary>Returns the source's last known end for a failover; null if the partition does not fetch and knows of no lag.</summary>
    public static long? LastSourceEnd(ClusterLink link, MirrorView topic, TopicPartition id, MirrorLeaderStatus? leader)
    {
        var state = topic.StateOf(id);
        if (!link.IsPaused && topic.State is MirrorState.Mirroring or MirrorState.Promoting && state.StopReason == MirrorStopReason.None)
        {
            return leader?.SourceEndOffset;
        }

        var end = Math.Max(leader?.SourceEndOffset ?? -1, state.StopReason == MirrorStopReason.RetentionGap ? state.StopOffset : -1);
        return end > leader?.EndOffset ? end : null;
    }

    private static string? BlockerOf(MirrorPartition state, MirrorLeaderStatus? leader, long sourceEnd) => leader switch
    {
        _ when state.StopReason != MirrorStopReason.None => $"is stopped: {state.StopMessage}",
        _ when state.MissedFrom is { } offset => $"may have missed tombstones from offset {offset}, and must be copied again.",
        null => "has no responding leader.",
        _ when sourceEnd < 0 => "is not available on the source.",
        _ when leader.EndOffset < sourceEnd => $"has a lag of {sourceEnd - leader.EndOffset}.",
        { IsVerified: false } => $"is being compared with the source. {leader.Error}".TrimEnd(),
        _ when leader.EndOffset + leader.UncommittedRecords > sourceEnd => "is still changing on the source. Stop its producers.",

        // The source may have acknowledged the commit without having written the marker yet.
        { OpenTransactions: > 0 } => "has an open transaction. Wait until it ends on the source, or abort it with --failover.",
        _ => null,
    };
}
