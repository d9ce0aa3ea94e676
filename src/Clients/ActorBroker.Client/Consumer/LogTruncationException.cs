using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>
/// The log was truncated below the consumer's position, and <see cref="ConsumerOptions.AutoOffsetReset"/> is
/// <see cref="AutoOffsetReset.None"/> (KIP-320). The partition returns no records until the application seeks.
/// </summary>
public sealed class LogTruncationException : KafkaException
{
    internal LogTruncationException(TopicPartition partition, long position, OffsetAndMetadata divergentOffset)
        : base(
            ErrorCode.OffsetOutOfRange,
            $"The log of {partition} was truncated to offset {divergentOffset.Offset}, below the position {position}. "
            + "Seek to that offset, or set auto.offset.reset.")
    {
        Partition = partition;
        DivergentOffset = divergentOffset;
    }

    /// <summary>Gets the truncated partition.</summary>
    public TopicPartition Partition { get; }

    /// <summary>Gets the first offset at which the log is known to differ from the consumed records.</summary>
    public OffsetAndMetadata DivergentOffset { get; }
}
