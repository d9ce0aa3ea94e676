using ActorBroker.Model;

namespace ActorBroker.Client.Hosting;

/// <summary>A consumed record with its deserialized value.</summary>
public sealed class ConsumedRecord<TValue>(ConsumeResult raw, TValue? value)
{
    /// <summary>
    /// Gets the record's bytes, headers and timestamp. A record from a retry topic has its original partition, offset
    /// and timestamp.
    /// </summary>
    public ConsumeResult Raw => raw;

    /// <summary>Gets the deserialized value. The built-in deserializers return the type's default for a tombstone.</summary>
    public TValue? Value => value;

    /// <summary>Gets the key decoded as UTF-8, or null if the key is null.</summary>
    public string? KeyText => raw.KeyText;

    /// <summary>Gets the topic and partition to which the record was produced.</summary>
    public TopicPartition Partition => raw.Partition;

    /// <summary>Gets the record's offset in <see cref="Partition"/>.</summary>
    public long Offset => raw.Offset;

    /// <summary>
    /// Gets the number of this attempt, from 1. Failed batches are not counted, and the attempts in the current topic
    /// are counted again after a restart or a rebalance.
    /// </summary>
    public int Attempt { get; init; } = 1;
}
