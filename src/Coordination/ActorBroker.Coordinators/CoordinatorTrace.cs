using ActorBroker.Coordination;
using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators;

/// <summary>What coordinators have to say. Ids: 6000 loading, 6100 transactions, 6200 share groups.</summary>
internal static partial class CoordinatorTrace
{
    [LoggerMessage(6000, LogLevel.Information, "{Topic}-{Partition}: loaded {Ids} ids from {Records} records ({Bytes} bytes) in {Milliseconds} ms")]
    public static partial void Loaded(ILogger logger, string topic, int partition, int ids, long records, long bytes, long milliseconds);

    [LoggerMessage(6001, LogLevel.Error, "{Topic}-{Partition} has {Count} records or batches that do not belong there; they were passed over, first {First}")]
    public static partial void PassedOver(ILogger logger, string topic, int partition, long count, string? first);

    [LoggerMessage(6002, LogLevel.Error, "{Topic}-{Partition} cannot be loaded; trying again")]
    public static partial void LoadFailed(ILogger logger, Exception? exception, string topic, int partition);

    [LoggerMessage(6093, LogLevel.Error, "Assignor {Assignor} failed for group {GroupId} in epoch {Epoch}; the members keep their assignments, and the next heartbeat retries")]
    public static partial void AssignorFailed(ILogger logger, Exception exception, string assignor, string groupId, int epoch);

    [LoggerMessage(6100, LogLevel.Warning, "{TransactionalId}: the end of the transaction of producer {Producer}, decided in coordinator epoch {Epoch}, is out of date at {Partition}: a newer producer or coordinator finishes it")]
    public static partial void EndFenced(ILogger logger, string transactionalId, ProducerIdentity producer, LeaderEpoch epoch, TopicPartition partition);

    [LoggerMessage(6200, LogLevel.Error, "share group {GroupId} begins anew with {Partition} from what is stored, after an error")]
    public static partial void ShareFailed(ILogger logger, Exception exception, string groupId, TopicPartition partition);

    [LoggerMessage(6201, LogLevel.Warning, "share group {GroupId} keeps what it gave up of {Partition}, and tries again, since {Topic} cannot take it: {Problem}")]
    public static partial void DeadLettersWait(ILogger logger, string groupId, TopicPartition partition, string? topic, string problem);
}
