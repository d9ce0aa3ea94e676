using ActorBroker.Model;

namespace ActorBroker.Client.Hosting;

/// <summary>
/// A hosted consumer stopped because it could neither handle nor dead-letter a record. The record is not committed.
/// </summary>
public sealed class RecordHandlingException(TopicPartition partition, long offset, string message, Exception inner)
    : Exception(message, inner)
{
    /// <summary>Gets the record's topic and partition.</summary>
    public TopicPartition Partition => partition;

    /// <summary>Gets the record's offset.</summary>
    public long Offset => offset;
}
