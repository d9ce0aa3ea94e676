using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Connect.Offsets;

/// <summary>The offsets of a sink's consumer group, in the form of Connect's REST API (KIP-875).</summary>
internal sealed class SinkOffsets(KafkaAdmin admin, string group)
{
    private const string TopicKey = "kafka_topic";
    private const string PartitionKey = "kafka_partition";
    private const string OffsetKey = "kafka_offset";

    /// <exception cref="ArgumentException">A partition or offset is invalid.</exception>
    public static Dictionary<SinkPartition, long?> Parse(IEnumerable<SourcePosition> positions)
    {
        var offsets = new Dictionary<SinkPartition, long?>();
        foreach (var (partition, offset) in positions)
        {
            if (partition.GetValueOrDefault(TopicKey) is not string { Length: > 0 } topic)
            {
                throw new ArgumentException($"The partition of a sink connector needs the keys '{TopicKey}' and '{PartitionKey}'.");
            }

            var number = (int)ReadNumber(partition, PartitionKey, int.MaxValue);
            offsets[new(topic, number)] = offset is null ? null : ReadNumber(offset, OffsetKey, long.MaxValue);
        }

        return offsets;
    }

    public async Task<IReadOnlyList<SourcePosition>> ReadAsync(CancellationToken cancellation) =>
    [
        .. (await admin.ListGroupOffsetsAsync(group, cancellation: cancellation))
            .Where(static one => one.Offset >= 0)
            .OrderBy(static one => one.Partition.Topic, StringComparer.Ordinal).ThenBy(static one => one.Partition.Partition)
            .Select(static one => new SourcePosition(
                new Dictionary<string, object?> { [PartitionKey] = (long)one.Partition.Partition, [TopicKey] = one.Partition.Topic },
                new Dictionary<string, object?> { [OffsetKey] = one.Offset })),
    ];

    /// <summary>Sets offsets, and deletes those that are null.</summary>
    /// <exception cref="ArgumentException">A partition does not exist, or the group has members.</exception>
    public async Task AlterAsync(Dictionary<SinkPartition, long?> offsets, CancellationToken cancellation)
    {
        var changes = offsets.ToDictionary(static one => new TopicPartition(one.Key.Topic, one.Key.Partition), static one => one.Value);
        var set = changes.Where(static one => one.Value is not null)
            .ToDictionary(static one => one.Key, static one => new OffsetAndMetadata(one.Value!.Value));
        if (set.Count > 0)
        {
            Check(await admin.AlterGroupOffsetsAsync(group, set, cancellation));
        }

        if (set.Count < changes.Count && (await ReadAsync(cancellation)).Count > 0)
        {
            Check(await admin.DeleteGroupOffsetsAsync(group, [.. changes.Keys.Except(set.Keys)], cancellation));
        }
    }

    private static long ReadNumber(IReadOnlyDictionary<string, object?> map, string key, long max)
    {
        var text = Convert.ToString(map.GetValueOrDefault(key), CultureInfo.InvariantCulture);
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
            ? number
            : throw new ArgumentException($"The offsets of a sink connector need the key '{key}', with a non-negative integer.");
    }

    private void Check(IReadOnlyList<OperationResult<TopicPartition>> results)
    {
        foreach (var result in results.Where(static result => !result.Succeeded))
        {
            throw result.Error switch
            {
                ErrorCode.UnknownTopicOrPartition => new ArgumentException($"The partition {result.Item} does not exist."),
                ErrorCode.UnknownMemberId or ErrorCode.GroupSubscribedToTopic =>
                    new ArgumentException($"The group {group} still has members. Wait until they have stopped, and try again."),
                _ => new KafkaException(result.Error, $"failed to change the offset of {result.Item} in group {group}"),
            };
        }
    }
}
