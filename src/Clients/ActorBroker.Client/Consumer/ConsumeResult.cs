using System.Text;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Client;

/// <summary>A consumed record. Its bytes stay valid as long as they are referenced.</summary>
public sealed record ConsumeResult(
    TopicPartition Partition, long Offset, long TimestampMs, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value, IReadOnlyList<RecordHeader> Headers, int LeaderEpoch)
{
    /// <summary>The producer's clock or the broker's.</summary>
    public TimestampType TimestampType { get; init; }

    /// <summary>How often its share group has delivered the record, with this time; null for readers of other kinds.</summary>
    public short? DeliveryCount { get; init; }

    /// <summary>For a member of a share group: nobody else gets the record before, while its partition keeps its leader. In milliseconds, as <see cref="Environment.TickCount64"/> counts them.</summary>
    public long? LockedUntil { get; init; }

    /// <summary>The key as UTF-8; null when there is none.</summary>
    public string? KeyText => Key is { } key ? Encoding.UTF8.GetString(key.Span) : null;

    /// <summary>The value as UTF-8; null when there is none.</summary>
    public string? ValueText => Value is { } value ? Encoding.UTF8.GetString(value.Span) : null;
}
