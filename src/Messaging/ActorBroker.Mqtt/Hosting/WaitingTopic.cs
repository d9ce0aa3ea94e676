using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Records;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>The compacted topic with the copies of waiting messages. Its first use creates it. This class is thread-safe.</summary>
/// <param name="clientOf">Returns a partition's client for writing, or else for reading.</param>
internal sealed class WaitingTopic(ServiceContext context, Func<TopicPartition, bool, PartitionClient> clientOf, CancellationToken stopping)
{
    private static readonly Dictionary<string, string?> Configs = new(ServiceTopics.Compacted)
    {
        ["flush.mode"] = "group-commit",
        ["unclean.leader.election.enable"] = "false",
        ["max.message.bytes"] = $"{MessageCopy.MaxBytes + (1 << 20)}",
        ["segment.bytes"] = $"{64 << 20}",

        // Tombstones are too small to reach the cleaner's dirty ratio.
        ["max.compaction.lag.ms"] = "3600000",
    };

    private readonly TopicPartition partition = new(context.Options.Mqtt.WaitingTopic, 0);

    /// <summary>The idle producers. Without idempotence, compaction could keep a retry instead of the offset that was returned.</summary>
    private readonly ConcurrentStack<(long Id, int Sequence)> producers = [];

    /// <summary>Writes a value or a tombstone for each id, and returns the first offset.</summary>
    public async Task<long> AppendAsync(IReadOnlyList<long> ids, byte[]? value)
    {
        await CreateAsync().ConfigureAwait(false);
        var client = clientOf(partition, true);
        if (!producers.TryPop(out var producer))
        {
            producer = (await client.NewProducerIdAsync(stopping).ConfigureAwait(false), 0);
        }

        var stored = await client.AppendAsync(partition, Encode(), null, stopping).ConfigureAwait(false);
        producers.Push((producer.Id, (producer.Sequence + ids.Count) & int.MaxValue));
        return stored.BaseOffset;

        byte[] Encode()
        {
            using var builder = new RecordBatchBuilder(
                new() { ProducerId = producer.Id, ProducerEpoch = 0, BaseSequence = producer.Sequence }, (value?.Length ?? 0) + 128);
            var nowMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var id in ids)
            {
                builder.Append(nowMs, KeyOf(id), value is null ? default(OptionalBytes) : value);
            }

            return builder.BuildArray();
        }
    }

    /// <inheritdoc cref="IMessageLogs.ReadCopyAsync"/>
    public async Task<ReadOnlyMemory<byte>?> ReadAsync(MessageCopy copy)
    {
        // A restore or a failover can leave the topic shorter than the sessions expect, or leave it out.
        await CreateAsync().ConfigureAwait(false);
        var client = clientOf(partition, false);
        var starts = await client.ListOffsetsAsync([partition], OffsetSpec.Earliest, stopping).ConfigureAwait(false);
        var ends = await client.ListOffsetsAsync([partition], OffsetSpec.Latest, stopping).ConfigureAwait(false);
        if (copy.At < starts[partition] || copy.At >= ends[partition])
        {
            return null;
        }

        var (records, next) = await client.ReadAsync(partition, LogPosition.At(copy.At), 0, stopping).ConfigureAwait(false);
        var key = KeyOf(copy.Id);
        return next.Offset > copy.At
            ? records.Find(record => record.Key.GetValueOrDefault().Span.SequenceEqual(key))?.Value
            : throw new IOException($"the leader of {partition} returned no records at offset {copy.At}");
    }

    private static byte[] KeyOf(long id) => Encoding.ASCII.GetBytes($"{id}");

    private Task CreateAsync() => context.CreateTopicAsync(partition.Topic, 1, context.Options.Mqtt.ReplicationFactor, Configs, stopping);
}
