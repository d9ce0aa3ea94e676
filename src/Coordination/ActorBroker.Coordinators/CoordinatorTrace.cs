using ActorBroker.Coordination;
using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators;

/// <summary>What coordinators have to say. Ids: 6000 loading, 6100 transactions, 6200 share groups.</summary>
internal static partial class CoordinatorTrace
{
    [LoggerMessage(6000, LogLevel.Information, "{Topic}-{Partition}: loaded {Ids} ids from {Records} records ({Bytes} bytes) in {Milliseconds} ms")]
    public static partial void Loaded(ILogger logger, string topic, int partition, int ids, long records, long bytes, long milliseconds);

    [LoggerMessage(6001, LogLevel.Error, "{Topic}-{Partition}: skipped {Count} invalid records or batches; the first is {First}")]
    public static partial void PassedOver(ILogger logger, string topic, int partition, long count, string? first);

    [LoggerMessage(6002, LogLevel.Error, "{Topic}-{Partition} cannot be loaded; retrying")]
    public static partial void LoadFailed(ILogger logger, Exception? exception, string topic, int partition);

    [LoggerMessage(6003, LogLevel.Error,
        "The coordinator of {Topic}-{Partition} has violated an invariant; reloading the partition. This is a bug: please report it")]
    public static partial void InvariantViolated(ILogger logger, Exception exception, string topic, int partition);

    [LoggerMessage(6004, LogLevel.Warning, "New '{Use}' of client {ClientId} at {Host} get POLICY_VIOLATION: {Reason}")]
    public static partial void Denied(ILogger logger, string use, string clientId, string host, string reason);

    [LoggerMessage(6005, LogLevel.Error,
        "The stored '{Use}' need at least {Needed}, but the node has {Shared} of shared memory, so it may run out of memory. Give it "
        + "at least {Limit} (limits.memory)")]
    public static partial void ShortOfMemory(ILogger logger, string use, string needed, string shared, string limit);

    [LoggerMessage(6093, LogLevel.Error, "Assignor {Assignor} failed for group {GroupId} in epoch {Epoch}; the members keep their assignments, and the next heartbeat retries")]
    public static partial void AssignorFailed(ILogger logger, Exception exception, string assignor, string groupId, int epoch);

    [LoggerMessage(6100, LogLevel.Warning,
        "{TransactionalId}: the transaction marker of producer {Producer} from coordinator epoch {Epoch} is stale at {Partition}: a "
        + "newer producer or coordinator completes the transaction")]
    public static partial void EndFenced(ILogger logger, string transactionalId, ProducerIdentity producer, LeaderEpoch epoch, TopicPartition partition);

    [LoggerMessage(6200, LogLevel.Error, "share group {GroupId} is reloading the stored state of {Partition} after an error")]
    public static partial void ShareFailed(ILogger logger, Exception exception, string groupId, TopicPartition partition);

    [LoggerMessage(6201, LogLevel.Warning,
        "share group {GroupId} failed to write dead letters from {Partition} to {Topic}; retrying: {Problem}")]
    public static partial void DeadLettersWait(ILogger logger, string groupId, TopicPartition partition, string? topic, string problem);

    [LoggerMessage(6210, LogLevel.Warning, "Share group {GroupId} cannot continue at its position: {Reason}")]
    public static partial void ShareMoved(ILogger logger, string groupId, LogBreak reason);

    [LoggerMessage(6220, LogLevel.Warning,
        "{Partition} is retained beyond retention.ms from offset {Offset}, because share group {GroupId} has a scheduled record there. "
        + "If its time is a mistake, use actorbroker delete-records")]
    public static partial void RetentionHeld(ILogger logger, TopicPartition partition, long offset, string groupId);
}
