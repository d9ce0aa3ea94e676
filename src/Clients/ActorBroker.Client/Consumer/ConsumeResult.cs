using System.Text;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Client;

/// <summary>A consumed record. Its bytes stay valid as long as they are referenced.</summary>
public sealed record ConsumeResult(
    TopicPartition Partition, long Offset, long TimestampMs, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value, IReadOnlyList<RecordHeader> Headers, int LeaderEpoch)
{
    /// <summary>Gets whether the producer or the broker set the timestamp.</summary>
    public TimestampType TimestampType { get; init; }

    /// <summary>
    /// Gets the number of times the share group has delivered the record, including this delivery; null outside share
    /// groups.
    /// </summary>
    public short? DeliveryCount { get; init; }

    /// <summary>
    /// Gets the time when a share consumer's lock on the record expires, in <see cref="Environment.TickCount64"/>
    /// milliseconds. No other member receives the record before then unless the partition leader changes.
    /// </summary>
    public long? LockedUntil { get; init; }

    /// <summary>Gets the key decoded as UTF-8, or null if the key is null.</summary>
    public string? KeyText => Key is { } key ? Encoding.UTF8.GetString(key.Span) : null;

    /// <summary>Gets the value decoded as UTF-8, or null if the value is null.</summary>
    public string? ValueText => Value is { } value ? Encoding.UTF8.GetString(value.Span) : null;
}
