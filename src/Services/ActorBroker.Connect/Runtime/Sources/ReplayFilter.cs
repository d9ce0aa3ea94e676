using System.Globalization;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Runtime;

/// <summary>
/// Recognizes the records of a replay that their partition already has. After a failover, each partition ends at another
/// point of the source's history, so no source offset can resume them all. See <see cref="SourceBatch.Sequences"/>.
/// </summary>
internal sealed class ReplayFilter(ConnectorClients clients, Partitioner partitioner, ILogger logger)
{
    private const int BatchRecords = 1000;
    private const int WaitMs = 100;

    // Several connectors can write to one topic, and their numbers are unrelated.
    private readonly string headerName = $"__actorbroker.sequence.{clients.Spec.Name}";
    private readonly Dictionary<string, UInt128[]> lastSequences = [];
    private readonly HashSet<string> repeating = [];

    /// <summary>Adds the header. Its value is a decimal number, which every header converter can read.</summary>
    public ProducerRecord Stamp(ProducerRecord record, UInt128 sequence) => record with
    {
        Headers = [.. record.Headers ?? [], new(headerName, Encoding.ASCII.GetBytes(sequence.ToString(CultureInfo.InvariantCulture)))],
    };

    public async ValueTask<bool> IsStoredAsync(ProducerRecord record, UInt128 sequence, CancellationToken cancellation)
    {
        if (string.IsNullOrEmpty(record.Topic))
        {
            return false;
        }

        if (!lastSequences.TryGetValue(record.Topic, out var last))
        {
            last = lastSequences[record.Topic] = await ReadLastSequencesAsync(record.Topic, cancellation);
        }

        if (last.Length == 0)
        {
            return false;
        }

        if (PartitionOf(record, last.Length) is { } partition)
        {
            return sequence <= last.ElementAtOrDefault(partition);
        }

        // A record without a key may be in any partition. Repeating it is better than losing it.
        if (sequence > last.Min() && sequence <= last.Max() && repeating.Add(record.Topic))
        {
            TaskTrace.RepeatingKeyless(logger, clients.Spec.Name, record.Topic, sequence, last.Max());
        }

        return sequence <= last.Min();
    }

    private UInt128? SequenceOf(ConsumeResult record) =>
        record.Headers.LastOrDefault(header => header.Key == headerName).Value is { } text
        && UInt128.TryParse(text.Span, NumberStyles.None, CultureInfo.InvariantCulture, out var sequence) ? sequence : null;

    /// <summary>Searches backwards in growing ranges, past markers, aborted records and records without the header.</summary>
    private async Task<UInt128> ReadLastSequenceAsync(
        KafkaConsumer consumer, TopicPartition partition, long start, long end, CancellationToken cancellation)
    {
        var records = new List<ConsumeResult>();
        UInt128? found = null;
        for (var length = 16L; found is null && end > start; length *= 4)
        {
            var from = Math.Max(start, end - length);
            consumer.Assign([partition]);
            consumer.Seek(partition, from);
            while ((consumer.PositionOf(partition) ?? from) < end)
            {
                cancellation.ThrowIfCancellationRequested();
                await consumer.WaitForRecordsAsync(WaitMs, cancellation);
                records.Clear();
                consumer.Drain(records, BatchRecords);
                found = records.Select(SequenceOf).LastOrDefault(static one => one is not null) ?? found;
            }

            end = from;
        }

        return found ?? UInt128.Zero;
    }

    private int? PartitionOf(ProducerRecord record, int count) => record.Partition ?? (record.Key, partitioner) switch
    {
        ({ } key, Partitioner.Murmur2) => Murmur2.PartitionOf(key.Span, count),
        ({ IsEmpty: false } key, Partitioner.Crc32) => Crc32.PartitionOf(key.Span, count),
        _ => null,
    };

    private async Task<UInt128[]> ReadLastSequencesAsync(string topic, CancellationToken cancellation)
    {
        var description = (await clients.Admin.DescribeTopicsAsync([topic], cancellation))[0];
        if (description.Error == ErrorCode.UnknownTopicOrPartition)
        {
            return [];
        }

        KafkaException.ThrowIf(description.Error, $"failed to describe topic {topic}");
        var partitions = Enumerable.Range(0, description.Partitions.Count).Select(index => new TopicPartition(topic, index)).ToList();
        var (starts, ends) = (await ListAsync(OffsetSpec.Earliest), await ListAsync(OffsetSpec.Latest));
        var last = new UInt128[partitions.Count];
        await using var consumer = clients.CreateOutputConsumer();
        try
        {
            foreach (var partition in partitions)
            {
                last[partition.Partition] =
                    await ReadLastSequenceAsync(consumer, partition, starts[partition], ends[partition], cancellation);
            }
        }
        catch (KafkaException error) when (error.Error == ErrorCode.TopicAuthorizationFailed)
        {
            throw new KafkaException(
                error.Error, $"After a failover or a restore, the connector needs Read on topic {topic} to find its last records.", error);
        }

        return last;

        async Task<Dictionary<TopicPartition, long>> ListAsync(OffsetSpec spec)
        {
            var listed = (await clients.Admin.ListOffsetsAsync(partitions.ToDictionary(static one => one, _ => spec), false, cancellation))
                .ToList();
            listed.ForEach(static one => KafkaException.ThrowIf(one.Error, $"failed to find the offsets of {one.Partition}"));
            return listed.ToDictionary(static one => one.Partition, static one => one.Offset);
        }
    }
}
