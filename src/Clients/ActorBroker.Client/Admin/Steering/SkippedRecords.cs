using System.Globalization;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Client;

/// <summary>Reads the records of a skip, and copies them to a dead-letter topic as the caller's user.</summary>
internal sealed class SkippedRecords(KafkaAdmin admin, ClientOptions access, string group, CancellationToken cancellation)
{
    private const int MaxRecordsInFlight = 1_000;
    private const int MaxRecordBytes = 100 << 20;
    private const int WaitMs = 100;

    /// <summary>Returns the committed records from one offset to before another.</summary>
    public async IAsyncEnumerable<ConsumeResult> ReadAsync(TopicPartition partition, long from, long to)
    {
        var consumer = TopicScan.CreateConsumer(access, readCommitted: true);
        await using (consumer.ConfigureAwait(false))
        {
            consumer.Assign([KeyValuePair.Create(partition, from)]);
            while ((consumer.PositionOf(partition) ?? from) < to)
            {
                if (await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(WaitMs), cancellation).ConfigureAwait(false) is { } record
                    && record.Offset < to)
                {
                    yield return record;
                }
            }
        }
    }

    /// <summary>Returns a partition's first offset, or the offset up to which its transactions have ended.</summary>
    public async Task<long> FindOffsetAsync(TopicPartition partition, OffsetSpec spec)
    {
        var specs = new Dictionary<TopicPartition, OffsetSpec> { [partition] = spec };
        var listed = (await admin.ListOffsetsAsync(specs, readCommitted: true, cancellation).ConfigureAwait(false))[0];
        KafkaException.ThrowIf(listed.Error, $"{partition}");
        return listed.Offset;
    }

    /// <summary>Returns the number of a topic's partitions.</summary>
    /// <exception cref="KafkaException">The topic does not exist, or the caller may not describe it.</exception>
    public async Task<int> CountPartitionsAsync(string name)
    {
        var topic = (await admin.DescribeTopicsAsync([name], cancellation).ConfigureAwait(false))[0];
        KafkaException.ThrowIf(
            topic.Error, topic.Error == ErrorCode.UnknownTopicOrPartition ? $"Topic {name} does not exist." : $"topic {name}");
        return topic.Partitions.Count;
    }

    /// <summary>Returns the partition that gets the copies, which keeps them in order.</summary>
    public async Task<TopicPartition> FindDestinationAsync(TopicPartition source, string topic) =>
        new(topic, source.Partition % await CountPartitionsAsync(topic).ConfigureAwait(false));

    /// <summary>Stores the copies that an earlier attempt has not stored.</summary>
    public async Task CopyAsync(PendingMove move)
    {
        var (source, to, from) = move.Offsets[0];
        var destination = await FindDestinationAsync(source, move.CopyTopic!).ConfigureAwait(false);
        var next = await FindLastCopyAsync(source, destination, move).ConfigureAwait(false) + 1 ?? from!.Value;
        var producer = new KafkaProducer(new ProducerOptions
        {
            BootstrapServers = access.BootstrapServers,
            Connect = access.Connect,
            Security = access.Security,
            ClientId = access.ClientId,
            AllowAutoCreateTopics = false,
            PushMetrics = false,
            MaxRequestBytes = MaxRecordBytes,
            BufferMemoryBytes = MaxRecordBytes,
        });
        await using (producer.ConfigureAwait(false))
        {
            List<Task> sent = [];
            await foreach (var record in ReadAsync(source, next, to).ConfigureAwait(false))
            {
                sent.Add(producer.ProduceAsync(ToDeadLetter(record, destination), cancellation));
                if (sent.Count == MaxRecordsInFlight)
                {
                    await Task.WhenAll(sent).ConfigureAwait(false);
                    sent.Clear();
                }
            }

            await Task.WhenAll(sent).ConfigureAwait(false);
        }
    }

    private static RecordHeader Header(string name, object value) =>
        new(name, Encoding.UTF8.GetBytes(Convert.ToString(value, CultureInfo.InvariantCulture)!));

    private static string? FindHeader(ConsumeResult record, string name) =>
        record.Headers.LastOrDefault(header => header.Key == name).Value is { } value ? Encoding.UTF8.GetString(value.Span) : null;

    private ProducerRecord ToDeadLetter(ConsumeResult record, TopicPartition destination) => new(
        destination.Topic, record.Key, record.Value, destination.Partition,
        Headers:
        [
            .. record.Headers.Where(static header => !header.Key.StartsWith(DeadLetterHeaders.Prefix, StringComparison.Ordinal)),
            Header(DeadLetterHeaders.Topic, record.Partition.Topic),
            Header(DeadLetterHeaders.Partition, record.Partition.Partition),
            Header(DeadLetterHeaders.Offset, record.Offset),
            Header(DeadLetterHeaders.Group, group),
            Header(DeadLetterHeaders.Message, "Offset skipped by an operator."),
        ]);

    /// <summary>
    /// Returns the source offset up to which every record has a copy; null if there is none. Without Read on the destination, the records
    /// are copied again.
    /// </summary>
    private async Task<long?> FindLastCopyAsync(TopicPartition source, TopicPartition destination, PendingMove move)
    {
        HashSet<long> copied = [];
        try
        {
            var end = await FindOffsetAsync(destination, OffsetSpec.Latest).ConfigureAwait(false);
            await foreach (var copy in ReadAsync(destination, move.CopyStart, end).ConfigureAwait(false))
            {
                if (FindHeader(copy, DeadLetterHeaders.Group) == group && FindHeader(copy, DeadLetterHeaders.Topic) == source.Topic
                    && FindHeader(copy, DeadLetterHeaders.Partition) == source.Partition.ToString(CultureInfo.InvariantCulture)
                    && long.TryParse(FindHeader(copy, DeadLetterHeaders.Offset), CultureInfo.InvariantCulture, out var offset))
                {
                    copied.Add(offset);
                }
            }
        }
        catch (KafkaException error) when (error.Error == ErrorCode.TopicAuthorizationFailed)
        {
            return null;
        }

        // A rejected record, such as one that was too large, leaves a gap among the copies.
        long? last = null;
        var (_, to, from) = move.Offsets[0];
        await foreach (var record in ReadAsync(source, from!.Value, copied.Count == 0 ? from.Value : to).ConfigureAwait(false))
        {
            if (!copied.Contains(record.Offset))
            {
                break;
            }

            last = record.Offset;
        }

        return last;
    }
}
