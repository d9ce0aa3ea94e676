using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using Amqp.Types;

namespace ActorBroker.Azure.Hubs;

/// <summary>The committed range of a partition, and its last event, which transaction markers may follow.</summary>
/// <param name="LastOffset">For a partition without events, the offset before its end.</param>
/// <param name="LastMs">Null for a partition without events.</param>
internal sealed record PartitionTail(long Start, long End, long LastOffset, long? LastMs)
{
    /// <param name="known">An earlier result, which is returned if the end has not moved.</param>
    /// <param name="lastRead">A record that saves a fetch if it is the last.</param>
    public static async Task<PartitionTail> ReadAsync(
        PartitionClient client, TopicPartition partition, PartitionTail? known, ConsumeResult? lastRead, CancellationToken cancellation)
    {
        var end = (await client.ListOffsetsAsync([partition], OffsetSpec.Latest, cancellation))[partition];
        if (known is not null && (known.End == end || lastRead?.Offset == end - 1))
        {
            return known.End == end ? known : known with { End = end, LastOffset = end - 1, LastMs = lastRead!.TimestampMs };
        }

        var start = (await client.ListOffsetsAsync([partition], OffsetSpec.Earliest, cancellation))[partition];
        var last = await client.FindLastAsync(partition, start, end, cancellation);
        return new(start, end, last?.Offset ?? end - 1, last?.TimestampMs);
    }

    /// <summary>Limits a record's timestamp, which a Kafka producer chooses, to what the SDKs can represent.</summary>
    public static long ClampTime(long ms) => Math.Clamp(ms, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());

    /// <summary>Adds the last event's entries, whose names the management node and the delivery annotations share.</summary>
    public Map Describe(Map map, Func<string, object> toKey)
    {
        map[toKey("last_enqueued_sequence_number")] = LastOffset;
        map[toKey("last_enqueued_offset")] = LastOffset.ToString(CultureInfo.InvariantCulture);
        map[toKey("last_enqueued_time_utc")] = DateTimeOffset.FromUnixTimeMilliseconds(ClampTime(LastMs ?? 0)).UtcDateTime;
        return map;
    }
}
