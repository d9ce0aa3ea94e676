using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas;

/// <summary>Log messages about replicas whose logs are behind those of other replicas.</summary>
internal static partial class ElectionTrace
{
    [LoggerMessage(5450, LogLevel.Information, "Replica {Partition} yields to broker {Successor}, whose log is longer")]
    public static partial void Yielded(ILogger logger, TopicPartition partition, NodeId successor);

    [LoggerMessage(5451, LogLevel.Warning,
        "Replica {Partition} ends at {Offset} and lacks records that broker {Successor} has; it yields the leadership and copies them")]
    public static partial void LacksRecords(ILogger logger, TopicPartition partition, Offset offset, NodeId successor);

    [LoggerMessage(5452, LogLevel.Warning,
        "Replica {Partition} leads without comparing its log with that of broker {Brokers}, which did not respond "
        + "(cluster.replication.candidate-timeout)")]
    public static partial void Unverified(ILogger logger, TopicPartition partition, string brokers);

    [LoggerMessage(5453, LogLevel.Warning, "Replica {Partition} discards its log from offset {Offset} on, and copies it from the leader")]
    public static partial void CopiesAgain(ILogger logger, TopicPartition partition, Offset offset);

    [LoggerMessage(5454, LogLevel.Error,
        "The leader of {Partition} has replaced the committed records {From} to {To}; they were saved in {Path}. Read them with "
        + "`actorbroker dump-log`, and then delete the directory")]
    public static partial void Saved(ILogger logger, TopicPartition partition, Offset from, Offset to, string path);
}
