using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Services.Runtime.Logs;

/// <summary>Converts positions for the places in which services store them.</summary>
internal static class StoredPositions
{
    /// <summary>Maps a position in another cluster's topic to its mirror or restored copy. Any other is returned unchanged.</summary>
    public static LogPosition Localize(this ServiceContext context, TopicPartition partition, LogPosition position) =>
        position.TopicId != Guid.Empty && context.Node.FindMirror(partition.Topic) is { } copy && copy.SourceId == position.TopicId
            ? position.InCopy(copy.Id, !copy.IsReadOnly && copy.SwitchOffsets.TryGetValue(partition.Partition, out var end) ? end : null)
            : position;

    /// <summary>Returns a group's offset with the epoch. The coordinator rejects it if the topic has been recreated.</summary>
    public static OffsetAndMetadata ToCommit(this LogPosition position, string? metadata = null) =>
        OffsetAndMetadata.Of(position, metadata);
}
