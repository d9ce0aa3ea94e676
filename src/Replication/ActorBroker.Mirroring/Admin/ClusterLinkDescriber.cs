using System.Text.Json;
using ActorBroker.Metadata;
using ActorBroker.Mirroring.Switching;
using ActorBroker.Model;
using ClusterLinkDescription = ActorBroker.Client.ClusterLinkDescription;
using MirrorPartitionDescription = ActorBroker.Client.MirrorPartitionDescription;
using MirrorStateNames = ActorBroker.Client.MirrorStateNames;
using MirrorTopicDescription = ActorBroker.Client.MirrorTopicDescription;

namespace ActorBroker.Mirroring.Admin;

/// <summary>Combines a link's metadata with the status from its leaders.</summary>
internal static class ClusterLinkDescriber
{
    public static ClusterLinkDescription Describe(ClusterLink link, List<MirrorView> topics, ClusterLinkStatus? status) => new(
        link.Name, link.Settings.Source, link.SourceClusterId, link.IsPaused, ClusterLinkSettingsText.Show(link.Settings),
        [
            .. topics.Select(topic => new MirrorTopicDescription(
                topic.Name, topic.Mirror.SourceName, topic.Mirror.SourceId.Value, NameOf(topic.State, link),
                [.. topic.Partitions.Select(id => Describe(link, topic, id, status?.Leaders.GetValueOrDefault(id)))])),
        ],
        [.. MissedRecordWarnings(link, topics), .. status?.Warnings ?? []]);

    /// <summary>Returns a warning for each topic that may have missed tombstones. A stopped partition has its own message.</summary>
    public static IEnumerable<string> MissedRecordWarnings(ClusterLink link, List<MirrorView> topics) =>
        from topic in topics
        let missed = topic.Mirror.Partitions.Where(entry => entry.Value.MissedFrom is not null
            && !(topic.Mirror.AcceptsMirrorAppends && entry.Value.StopReason == MirrorStopReason.MissedMarker)).ToList()
        where missed.Count > 0
        select $"Topic {topic.Name} may have keys that the source deleted, because the source compacted records before they were mirrored "
            + $"({string.Join(", ", missed.Select(static entry => $"partition {entry.Key} from offset {entry.Value.MissedFrom}"))})."
            + (topic.Mirror.AcceptsMirrorAppends
                ? $" To copy these partitions again, run: actorbroker links --resume --link {link.Name} --topic {topic.Name} --truncate"
                : "");

    /// <summary>Returns the command that resolves a stop or, without one, missed tombstones.</summary>
    public static string RemedyOf(ClusterLink link, TopicPartition partition, MirrorStopReason reason)
    {
        var topic = $"--link {link.Name} --topic {partition.Topic}";
        return "actorbroker links " + reason switch
        {
            MirrorStopReason.SourceTruncated or MirrorStopReason.MissedMarker or MirrorStopReason.None =>
                $"--resume {topic} --partition {partition.Partition} --truncate",
            MirrorStopReason.RetentionGap => $"--resume {topic} --partition {partition.Partition} --skip-gap",
            MirrorStopReason.TopicRecreated => $"--resume {topic} --truncate",
            MirrorStopReason.TopicDeleted => $"--failover {topic}",
            MirrorStopReason.ClusterChanged => $"--alter --link {link.Name} --source HOST:PORT",
            _ => $"--resume {topic} --partition {partition.Partition}",
        };
    }

    public static long? Known(long offset) => offset >= 0 ? offset : null;

    /// <summary>Returns how many offsets <paramref name="end"/> is above <paramref name="offset"/>, if both are known.</summary>
    public static long? Excess(long? end, long? offset) => end - offset is { } count ? Math.Max(0, count) : null;

    private static string NameOf(MirrorState state, ClusterLink link) => state switch
    {
        MirrorState.Mirroring when !link.IsPaused => MirrorStateNames.Mirroring,
        MirrorState.Mirroring or MirrorState.Paused => MirrorStateNames.Paused,
        MirrorState.Promoting => MirrorStateNames.Promoting,
        MirrorState.Sealing => MirrorStateNames.Sealing,
        MirrorState.Stopped => MirrorStateNames.Writable,
        _ => MirrorStateNames.ReadOnly,
    };

    private static MirrorPartitionDescription Describe(ClusterLink link, MirrorView topic, TopicPartition id, MirrorLeaderStatus? leader)
    {
        var state = topic.StateOf(id);
        var description = new MirrorPartitionDescription(id.Partition, topic.Topic.Partitions[id.Partition].Leader.Value)
        {
            EndOffset = leader?.EndOffset,
            MissedFromOffset = state.MissedFrom,
        };
        if (!topic.Mirror.AcceptsMirrorAppends)
        {
            return description with { SwitchOffset = Known(state.SwitchOffset), SourceEndOffset = Known(state.SourceEndOffset) };
        }

        var isStopped = state.StopReason != MirrorStopReason.None;
        return description with
        {
            SourceEndOffset = leader?.SourceEndOffset,
            LagRecords = Excess(leader?.SourceEndOffset, leader?.EndOffset),
            LagSeconds = leader?.LagMs / 1000.0,
            StopReason = isStopped ? JsonNamingPolicy.KebabCaseLower.ConvertName(state.StopReason.ToString()) : null,
            Error = isStopped ? state.StopMessage : leader?.Error,
            Remedy = isStopped || state.MissedFrom is not null ? RemedyOf(link, id, state.StopReason) : null,
        };
    }
}
