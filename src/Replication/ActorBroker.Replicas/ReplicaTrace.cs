using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Reading;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas;

/// <summary>What replicas have to say. Ids: 5000 their begin and end, 5100 replication, 5200 damage, 5300 upkeep.</summary>
internal static partial class ReplicaTrace
{
    [LoggerMessage(5000, LogLevel.Error, "replica {Partition} is offline: {Reason}")]
    public static partial void Offline(ILogger logger, Exception exception, TopicPartition partition, string reason);

    [LoggerMessage(5001, LogLevel.Warning, "{Partition}: {Reason}")]
    public static partial void DiskFull(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(5002, LogLevel.Error, "replica {Partition} is opened when there is room for it: {Reason}")]
    public static partial void AwaitsRoom(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(5003, LogLevel.Warning, "replica {Partition} starts again after {Milliseconds} ms")]
    public static partial void StartsAgain(ILogger logger, TopicPartition partition, long milliseconds);

    [LoggerMessage(5004, LogLevel.Error, "replica {Partition} has failed {Times} times within {Window} and stays offline until the node is restarted")]
    public static partial void FailedTooOften(ILogger logger, TopicPartition partition, int times, TimeSpan window);

    [LoggerMessage(5005, LogLevel.Error, "the files of deleted partition {Partition} could not be removed")]
    public static partial void FilesRemain(ILogger logger, Exception exception, TopicPartition partition);

    [LoggerMessage(5006, LogLevel.Information, "{Count} replica(s) are deleted, since their topics were deleted or they were given to other nodes while this node was away: {Partitions}")]
    public static partial void Deleted(ILogger logger, int count, string partitions);

    [LoggerMessage(5007, LogLevel.Warning, "the controller was not told yet of {Count} replicas that failed here: {Reason}")]
    public static partial void FailuresNotTold(ILogger logger, int count, string reason);

    [LoggerMessage(5100, LogLevel.Information, "{Partition}: in sync are now [{Nodes}]")]
    public static partial void InSync(ILogger logger, TopicPartition partition, string nodes);

    [LoggerMessage(5101, LogLevel.Warning, "{Partition} could not be read for a follower at offset {Offset}: {Reason}")]
    public static partial void UnreadableForFollower(ILogger logger, TopicPartition partition, Offset offset, string reason);

    [LoggerMessage(5102, LogLevel.Error, "{Partition}: node {Leader} pushed records from offset {Offset} that cannot be taken: {Reason}")]
    public static partial void PushRefused(ILogger logger, TopicPartition partition, NodeId leader, Offset offset, string reason);

    [LoggerMessage(5103, LogLevel.Error, "{Partition}: pushed records could not be written: {Reason}")]
    public static partial void PushNotWritten(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(5104, LogLevel.Error, "{Partition}: the leader's log differs from offset {Offset} on, and {HighWatermark} were committed here: records are lost, as after an unclean election")]
    public static partial void CommittedLost(ILogger logger, TopicPartition partition, Offset offset, Offset highWatermark);

    [LoggerMessage(5105, LogLevel.Warning,
        "{Partition}: {Count} streams in a row of leader {Leader} in epoch {Epoch} did not continue what is here, which ends at offset {Offset}; it begins again each time")]
    public static partial void StreamsDiverge(ILogger logger, TopicPartition partition, int count, NodeId leader, LeaderEpoch epoch, Offset offset);

    [LoggerMessage(5106, LogLevel.Information, "{Partition}: deleted offsets {From} to {Until}, to begin anew at offset {Offset} as the leader says")]
    public static partial void BegunAnew(ILogger logger, TopicPartition partition, Offset from, Offset until, Offset offset);

    [LoggerMessage(5107, LogLevel.Information, "{Partition}: truncated from offset {From} to {To} as the leader says")]
    public static partial void Truncated(ILogger logger, TopicPartition partition, Offset from, Offset to);

    [LoggerMessage(5110, LogLevel.Information, "{Reason}")]
    public static partial void LinkBroken(ILogger logger, string reason);

    [LoggerMessage(5111, LogLevel.Information, "the links with node {Node} are good again")]
    public static partial void LinksGood(ILogger logger, NodeId node);

    [LoggerMessage(5112, LogLevel.Warning, "{Reason}")]
    public static partial void LinkRefused(ILogger logger, string reason);

    [LoggerMessage(5113, LogLevel.Information, "the process of node {Node} has ended: {Reason}")]
    public static partial void ProcessEnded(ILogger logger, NodeId node, string reason);

    [LoggerMessage(5114, LogLevel.Warning, "broker {Broker} is registered without an address for links ({Listener}): nothing is replicated with it until it is restarted with this version")]
    public static partial void NoLinkAddress(ILogger logger, NodeId broker, string listener);

    /// <summary>Tells an operator where a log is damaged.</summary>
    public static void Damaged(ILogger logger, CorruptRange range) => Damaged(logger, range.Partition, range.File, range.Position, range.Length, range.Offset, range.Problem);

    [LoggerMessage(5150, LogLevel.Information, "fail-over from broker {Broker}: the image was applied at {Applied:HH:mm:ss.fff} UTC; {Steps}")]
    public static partial void FailedOver(ILogger logger, NodeId broker, DateTimeOffset applied, string steps);

    [LoggerMessage(5200, LogLevel.Error, "{Partition} is damaged: {File} at position {Position}, {Bytes} bytes from offset {Offset} on: {Problem}. They are not served.")]
    private static partial void Damaged(ILogger logger, TopicPartition partition, string file, long position, long bytes, Offset offset, string problem);

    [LoggerMessage(5201, LogLevel.Error, "{Partition} cannot be read: {Reason}")]
    public static partial void Unreadable(ILogger logger, Exception exception, TopicPartition partition, string reason);

    [LoggerMessage(5202, LogLevel.Error, "{Partition} is damaged at offset {Offset} and cannot be read for its repair: {Reason}")]
    public static partial void UnreadableDamage(ILogger logger, Exception exception, TopicPartition partition, Offset offset, string reason);

    [LoggerMessage(5203, LogLevel.Warning, "{Partition}: damage is repaired with the bytes of node {Node}: {Damage}")]
    public static partial void Repaired(ILogger logger, TopicPartition partition, NodeId node, DamagedSpan damage);

    [LoggerMessage(5204, LogLevel.Warning, "{Partition} could not be read for the repair of node {Node} at offset {Offset}: {Reason}")]
    public static partial void UnreadableForRepair(ILogger logger, TopicPartition partition, NodeId node, Offset offset, string reason);

    [LoggerMessage(5205, LogLevel.Error, "{Partition} stays damaged, and these bytes are not served: {Damage}. Nobody has what belongs there: {Reasons}")]
    public static partial void StaysDamaged(ILogger logger, TopicPartition partition, DamagedSpan damage, string reasons);

    [LoggerMessage(5206, LogLevel.Error, "{Partition} cannot be read for its repair: {Reason}")]
    public static partial void DamageNotFound(ILogger logger, Exception exception, TopicPartition partition, string reason);

    [LoggerMessage(5300, LogLevel.Information, "compacted {Partition} up to offset {Offset}: {BytesBefore} bytes became {BytesAfter}, {Records} records were dropped")]
    public static partial void Compacted(ILogger logger, TopicPartition partition, Offset offset, long bytesBefore, long bytesAfter, long records);

    [LoggerMessage(5301, LogLevel.Error, "compaction of {Partition} failed: {Reason}")]
    public static partial void CompactionFailed(ILogger logger, Exception exception, TopicPartition partition, string reason);

    [LoggerMessage(5302, LogLevel.Information, "{Partition} was moved from {From} to {To}")]
    public static partial void Moved(ILogger logger, TopicPartition partition, string from, string to);

    [LoggerMessage(5303, LogLevel.Error, "{Partition} is not moved to {Directory}: {Reason}")]
    public static partial void NotMoved(ILogger logger, TopicPartition partition, string directory, string reason);

    [LoggerMessage(5304, LogLevel.Warning, "the move of {Partition} to {Directory} is tried again: {Reason}")]
    public static partial void MoveTriedAgain(ILogger logger, TopicPartition partition, string directory, string reason);

    [LoggerMessage(5306, LogLevel.Warning, "{Partition}: consumers that read committed records stand still at offset {Offset} since {Since:u}: producer {Producer} in epoch {Epoch} has not ended its transaction")]
    public static partial void HeldBack(ILogger logger, TopicPartition partition, Offset offset, ProducerId producer, ProducerEpoch epoch, DateTimeOffset since);

    [LoggerMessage(5305, LogLevel.Information, "{Count} recovered logs were synced; their recovery points are written")]
    public static partial void RecoverySynced(ILogger logger, int count);
}
