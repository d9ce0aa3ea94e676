using ActorBroker.Model;
using ActorBroker.Storage.Reading;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas;

/// <summary>The log events of repairs other than the replacement of bytes in place. Ids 5400 to 5449.</summary>
internal static partial class DamageTrace
{
    [LoggerMessage(5400, LogLevel.Warning, "{Partition}: rebuilt the index {File} from the log after finding damage")]
    public static partial void IndexRebuilt(ILogger logger, TopicPartition partition, string file);

    [LoggerMessage(5401, LogLevel.Warning, "{Partition}: restored a damaged base offset or leader epoch from its neighbors: {Damage}")]
    public static partial void HeaderFixed(ILogger logger, TopicPartition partition, DamagedSpan damage);

    [LoggerMessage(5402, LogLevel.Warning,
        "{Partition}: failed to repair {Damage} in place: {Reasons}. The replica will copy the log again from offset {Offset}.")]
    public static partial void CopyingAgain(ILogger logger, TopicPartition partition, DamagedSpan damage, string reasons, Offset offset);

    [LoggerMessage(5403, LogLevel.Error,
        "{Partition}: no intact copy of {Damage} is available. Start any replica that is offline. If none has it, stop the node "
        + "and run `actorbroker storage repair --data-dir {Directory} --partition {Partition}`, which drops the damaged records and "
        + "keeps the rest.")]
    public static partial void NoIntactCopy(ILogger logger, TopicPartition partition, DamagedSpan damage, string directory);
}
