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

    [LoggerMessage(5008, LogLevel.Error, "Failed to open replica {Partition}; retrying: {Reason}")]
    public static partial void NameConflicts(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(5002, LogLevel.Error, "replica {Partition} will be opened when there is enough free space: {Reason}")]
    public static partial void AwaitsRoom(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(5003, LogLevel.Warning, "replica {Partition} restarts in {Milliseconds} ms")]
    public static partial void StartsAgain(ILogger logger, TopicPartition partition, long milliseconds);

    [LoggerMessage(5004, LogLevel.Error, "replica {Partition} has failed {Times} times within {Window} and stays offline until the node is restarted")]
    public static partial void FailedTooOften(ILogger logger, TopicPartition partition, int times, TimeSpan window);

    [LoggerMessage(5005, LogLevel.Error, "the files of deleted partition {Partition} could not be removed")]
    public static partial void FilesRemain(ILogger logger, Exception exception, TopicPartition partition);

    [LoggerMessage(5006, LogLevel.Information,
        "deleting {Count} replica(s) whose topics were deleted or that were reassigned while this node was offline: {Partitions}")]
    public static partial void Deleted(ILogger logger, int count, string partitions);

    [LoggerMessage(5007, LogLevel.Warning, "the controller has not yet been notified of {Count} failed replicas on this node: {Reason}")]
    public static partial void FailuresNotTold(ILogger logger, int count, string reason);

    [LoggerMessage(5009, LogLevel.Error,
        "Replica {Partition} has violated an invariant; closing it and reopening its log. This is a bug: please report it")]
    public static partial void InvariantViolated(ILogger logger, Exception exception, TopicPartition partition);

    [LoggerMessage(5100, LogLevel.Information, "{Partition}: the ISR is now [{Nodes}]")]
    public static partial void InSync(ILogger logger, TopicPartition partition, string nodes);

    [LoggerMessage(5101, LogLevel.Warning, "{Partition} could not be read for a follower at offset {Offset}: {Reason}")]
    public static partial void UnreadableForFollower(ILogger logger, TopicPartition partition, Offset offset, string reason);

    [LoggerMessage(5102, LogLevel.Error,
        "{Partition}: node {Leader} pushed records from offset {Offset} that cannot be accepted: {Reason}")]
    public static partial void PushRefused(ILogger logger, TopicPartition partition, NodeId leader, Offset offset, string reason);

    [LoggerMessage(5103, LogLevel.Error, "{Partition}: pushed records could not be written: {Reason}")]
    public static partial void PushNotWritten(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(5104, LogLevel.Error,
        "{Partition}: the leader's log diverges at offset {Offset}, below the local high watermark {HighWatermark}: committed "
        + "records are lost, as after an unclean election")]
    public static partial void CommittedLost(ILogger logger, TopicPartition partition, Offset offset, Offset highWatermark);

    [LoggerMessage(5105, LogLevel.Warning,
        "{Partition}: {Count} consecutive streams from leader {Leader} in epoch {Epoch} did not continue the local log, which ends "
        + "at offset {Offset}; replication restarts each time")]
    public static partial void StreamsDiverge(ILogger logger, TopicPartition partition, int count, NodeId leader, LeaderEpoch epoch, Offset offset);

    [LoggerMessage(5106, LogLevel.Information,
        "{Partition}: deleted offsets {From} to {Until} to restart at offset {Offset}, as instructed by the leader")]
    public static partial void BegunAnew(ILogger logger, TopicPartition partition, Offset from, Offset until, Offset offset);

    [LoggerMessage(5107, LogLevel.Information, "{Partition}: truncated from offset {From} to {To} to match the leader")]
    public static partial void Truncated(ILogger logger, TopicPartition partition, Offset from, Offset to);

    [LoggerMessage(5108, LogLevel.Information, "{Partition}: truncated from offset {From} to {To} to match the source of its cluster link")]
    public static partial void MirrorTruncated(ILogger logger, TopicPartition partition, Offset from, Offset to);

    [LoggerMessage(5110, LogLevel.Information, "{Reason}")]
    public static partial void LinkBroken(ILogger logger, string reason);

    [LoggerMessage(5111, LogLevel.Information, "the links with node {Node} have recovered")]
    public static partial void LinksGood(ILogger logger, NodeId node);

    [LoggerMessage(5112, LogLevel.Warning, "{Reason}")]
    public static partial void LinkRefused(ILogger logger, string reason);

    [LoggerMessage(5113, LogLevel.Information, "the process of node {Node} has exited: {Reason}")]
    public static partial void ProcessEnded(ILogger logger, NodeId node, string reason);

    [LoggerMessage(5114, LogLevel.Warning,
        "broker {Broker} is registered without a link address ({Listener}): it cannot replicate until it is restarted with this version")]
    public static partial void NoLinkAddress(ILogger logger, NodeId broker, string listener);

    /// <summary>Tells an operator where a log is damaged.</summary>
    public static void Damaged(ILogger logger, CorruptRange range) => Damaged(logger, range.Partition, range.File, range.Position, range.Length, range.Offset, range.Problem);

    [LoggerMessage(5150, LogLevel.Information,
        "failover from broker {Broker}: the image was applied at {Applied:HH:mm:ss.fff} UTC; {Steps}")]
    public static partial void FailedOver(ILogger logger, NodeId broker, DateTimeOffset applied, string steps);

    [LoggerMessage(5200, LogLevel.Error,
        "{Partition} is damaged: {File} at position {Position}, {Bytes} bytes starting at offset {Offset}: {Problem}. These bytes "
        + "are not served.")]
    private static partial void Damaged(ILogger logger, TopicPartition partition, string file, long position, long bytes, Offset offset, string problem);

    [LoggerMessage(5201, LogLevel.Error, "{Partition} cannot be read: {Reason}")]
    public static partial void Unreadable(ILogger logger, Exception exception, TopicPartition partition, string reason);

    [LoggerMessage(5202, LogLevel.Error, "{Partition} is damaged at offset {Offset} and cannot be read for repair: {Reason}")]
    public static partial void UnreadableDamage(ILogger logger, Exception exception, TopicPartition partition, Offset offset, string reason);

    [LoggerMessage(5203, LogLevel.Warning, "{Partition}: repaired damage with data from node {Node}: {Damage}")]
    public static partial void Repaired(ILogger logger, TopicPartition partition, NodeId node, DamagedSpan damage);

    [LoggerMessage(5204, LogLevel.Warning, "{Partition} could not be read for the repair of node {Node} at offset {Offset}: {Reason}")]
    public static partial void UnreadableForRepair(ILogger logger, TopicPartition partition, NodeId node, Offset offset, string reason);

    [LoggerMessage(5205, LogLevel.Error,
        "{Partition} stays damaged, and these bytes are not served: {Damage}. No replica supplied an intact copy: {Reasons}")]
    public static partial void StaysDamaged(ILogger logger, TopicPartition partition, DamagedSpan damage, string reasons);

    [LoggerMessage(5206, LogLevel.Error, "{Partition} cannot be read for repair: {Reason}")]
    public static partial void DamageNotFound(ILogger logger, Exception exception, TopicPartition partition, string reason);

    [LoggerMessage(5300, LogLevel.Information, "compacted {Partition} up to offset {Offset}: {BytesBefore} bytes became {BytesAfter}, {Records} records were dropped")]
    public static partial void Compacted(ILogger logger, TopicPartition partition, Offset offset, long bytesBefore, long bytesAfter, long records);

    [LoggerMessage(5301, LogLevel.Error, "compaction of {Partition} failed: {Reason}")]
    public static partial void CompactionFailed(ILogger logger, Exception exception, TopicPartition partition, string reason);

    [LoggerMessage(5302, LogLevel.Information, "{Partition} was moved from {From} to {To}")]
    public static partial void Moved(ILogger logger, TopicPartition partition, string from, string to);

    [LoggerMessage(5303, LogLevel.Error, "failed to move {Partition} to {Directory}: {Reason}")]
    public static partial void NotMoved(ILogger logger, TopicPartition partition, string directory, string reason);

    [LoggerMessage(5304, LogLevel.Warning, "retrying the move of {Partition} to {Directory}: {Reason}")]
    public static partial void MoveTriedAgain(ILogger logger, TopicPartition partition, string directory, string reason);

    [LoggerMessage(5306, LogLevel.Warning,
        "{Partition}: read_committed consumers have been blocked at offset {Offset} since {Since:u}: producer {Producer} in epoch "
        + "{Epoch} has not completed its transaction")]
    public static partial void HeldBack(ILogger logger, TopicPartition partition, Offset offset, ProducerId producer, ProducerEpoch epoch, DateTimeOffset since);

    [LoggerMessage(5310, LogLevel.Warning,
        "{Partition}: the new leader's log ends at offset {LogEnd}, below its remote segments; continuing after them at offset {Offset}")]
    public static partial void ContinuesAfterRemoteLog(ILogger logger, TopicPartition partition, Offset logEnd, Offset offset);

    [LoggerMessage(5305, LogLevel.Information, "{Count} recovered logs were synced; their recovery points were written")]
    public static partial void RecoverySynced(ILogger logger, int count);
}
