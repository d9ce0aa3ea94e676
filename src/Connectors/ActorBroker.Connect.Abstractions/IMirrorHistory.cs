namespace ActorBroker.Connect;

/// <summary>How a partition that a cluster link or a restore has written relates to the logs that it comes from.</summary>
/// <param name="SourceId">The id of the topic that it copies, or null if that has none.</param>
/// <param name="SwitchOffset">The end of the copied records, or null while it is still a copy. Later offsets are its own.</param>
/// <param name="TruncationEpoch">The leader epoch of the last truncation, or -1 if there was none.</param>
/// <param name="TruncationOffset">The offset from which that truncation removed the records.</param>
internal sealed record MirrorHistory(string? SourceId, long? SwitchOffset, int TruncationEpoch, long TruncationOffset);

/// <summary>Tells a sink where the offsets of a mirror stand for other records than before. Only a node provides it.</summary>
internal interface IMirrorHistory
{
    /// <summary>Returns null unless the topic with this id is or was a mirror.</summary>
    MirrorHistory? Find(SinkPartition partition, string topicId);
}
