using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>Answers requests for records, within a budget of bytes and time. Of the records themselves it holds one at a time.</summary>
/// <param name="access">How the cluster is reached, in the name of whoever asks.</param>
/// <param name="ensureMayRead">Throws if the user may not read the named topic.</param>
internal sealed class MessageReader(
    ClientOptions access, KafkaAdmin admin, MessagePresenter presenter, TimeProvider time, Action<string> ensureMayRead)
{
    /// <summary>What one request reads at most, in bytes of keys and values.</summary>
    public const long MaxReadBytes = 128 * 1024 * 1024;

    /// <summary>How long one request may take, in milliseconds.</summary>
    public const int MaxReadMs = 5_000;

    /// <summary>How long reading one record of any size may take. Unlike a page, that cannot end early.</summary>
    private const int MaxRecordReadMs = 30_000;

    /// <summary>How much text an answer has at most, in bytes of memory.</summary>
    public const int MaxPageBytes = 16 * 1024 * 1024;

    /// <summary>This much waiting for schemas does not count, so that a slow registry does not result in an empty page.</summary>
    private const int MaxSchemaWaitMs = 15_000;

    /// <exception cref="KafkaException">There is no such topic or partition, or the cluster refuses it.</exception>
    public async Task<MessagePage> ReadAsync(MessageQuery query, CancellationToken cancellation)
    {
        var budget = new ReadBudget(MaxReadBytes, MaxReadMs, time) { ExtraMs = () => Math.Min(presenter.WaitedMs, MaxSchemaWaitMs) };
        var ranges = await RangesAsync(query, cancellation).ConfigureAwait(false);
        return query.From.IsBackward ? await new BackwardReading(access, presenter, query, budget).ReadAsync(ranges, cancellation).ConfigureAwait(false)
            : await ReadOnwardAsync(query, ranges, budget, cancellation).ConfigureAwait(false);
    }

    /// <exception cref="KafkaException">There is no such topic.</exception>
    public async Task<TopicDescription> FindAsync(string name, CancellationToken cancellation)
    {
        var topic = (await admin.DescribeTopicsAsync([name], cancellation).ConfigureAwait(false)).Single();
        KafkaException.ThrowIf(topic.Error, $"topic '{name}'");
        ensureMayRead(name);
        return topic;
    }

    /// <summary>The offsets that there are for the query now. Partitions without a leader are left out.</summary>
    public async Task<Dictionary<TopicPartition, OffsetRange>> RangesAsync(MessageQuery query, CancellationToken cancellation)
    {
        var topic = await FindAsync(query.Topic, cancellation).ConfigureAwait(false);
        if (query.Partition is { } wanted && (wanted < 0 || wanted >= topic.Partitions.Count))
        {
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"topic '{query.Topic}' has no partition {wanted}");
        }

        var partitions = topic.Partitions.Where(one => one.Leader >= 0 && (query.Partition is null || one.Partition == query.Partition)).Select(one => new TopicPartition(topic.Name, one.Partition)).ToList();
        var begins = await OffsetsAsync(partitions, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
        var ends = await OffsetsAsync(partitions, OffsetSpec.Latest, cancellation).ConfigureAwait(false);
        var times = query.From.From == ReadFrom.Time ? await OffsetsAsync(partitions, OffsetSpec.ForTimestamp(query.From.Number), cancellation).ConfigureAwait(false) : [];
        return partitions.Where(one => ends.ContainsKey(one) && begins.ContainsKey(one)).ToDictionary(static one => one, one =>
        {
            var (begin, end) = (begins[one], ends[one]);
            return query.From.From switch
            {
                ReadFrom.Offset => new OffsetRange(Math.Clamp(query.From.Number, begin, end), end),
                ReadFrom.Time => new OffsetRange(times.GetValueOrDefault(one, -1) is >= 0 and var at ? at : end, end),
                ReadFrom.Onward => new OffsetRange(Math.Clamp(query.From.Offsets.GetValueOrDefault(one.Partition, begin), begin, end), end),
                ReadFrom.Backward => new OffsetRange(begin, Math.Clamp(query.From.Offsets.GetValueOrDefault(one.Partition, begin), begin, end)),
                _ => new OffsetRange(begin, end),
            };
        });
    }

    /// <summary>One record as it is stored, for whoever wants all of its value; null when there is none at the offset.</summary>
    public async Task<ConsumeResult?> ReadOneAsync(string topic, int partition, long offset, CancellationToken cancellation)
    {
        var from = new ReadPosition(ReadFrom.Offset, offset, new Dictionary<int, long>());
        var (place, range) = (await RangesAsync(new MessageQuery(topic, partition, from, 1, Filters.FilterExpression.Everything), cancellation).ConfigureAwait(false)).SingleOrDefault();
        if (range.Begin != offset || range.Begin == range.End)
        {
            return null;
        }

        await using var reader = new RangeReader(access);
        var budget = new ReadBudget(long.MaxValue, MaxRecordReadMs, time);
        Dictionary<TopicPartition, OffsetRange> ranges = new() { [place] = new(offset, offset + 1) };
        await foreach (var record in reader.ReadAsync(ranges, budget, cancellation).ConfigureAwait(false))
        {
            return (await presenter.OpenAsync(record, cancellation).ConfigureAwait(false)).Masked;
        }

        return budget.IsUsedUp
            ? throw new KafkaException(ErrorCode.RequestTimedOut, $"Reading offset {offset} of {place} has timed out. Try again.")
            : null;
    }

    private async Task<MessagePage> ReadOnwardAsync(MessageQuery query, Dictionary<TopicPartition, OffsetRange> ranges, ReadBudget budget, CancellationToken cancellation)
    {
        var found = new List<Message>();
        var weight = 0L;
        await using var reader = new RangeReader(access);
        await foreach (var stored in reader.ReadAsync(ranges, budget, cancellation).ConfigureAwait(false))
        {
            var record = await presenter.OpenAsync(stored, cancellation).ConfigureAwait(false);
            if (!record.Matches(query.Filter))
            {
                continue;
            }

            found.Add(await presenter.ShowAsync(record, cancellation).ConfigureAwait(false));
            weight += found[^1].Weight;
            if (found.Count >= query.Limit || weight > MaxPageBytes)
            {
                break;
            }
        }

        // Everything that is at its end now may have more later, so the cursor names all partitions.
        var next = ranges.Select(one => KeyValuePair.Create(one.Key.Partition, reader.Left.TryGetValue(one.Key, out var left) ? left.Begin : one.Value.End));
        var atEnd = reader.Left.Count == 0;
        return new MessagePage(
            Sorted(found), budget.Records, budget.Bytes, atEnd ? null : ReadPosition.Cursor(backward: false, next),
            atEnd ? "end" : found.Count >= query.Limit ? "limit" : "budget")
        {
            Remaining = reader.Left.Values.Sum(static range => range.End - range.Begin),
        };
    }

    public static IReadOnlyList<Message> Sorted(IEnumerable<Message> messages) =>
        [.. messages.OrderBy(static one => one.TimestampMs).ThenBy(static one => one.Partition).ThenBy(static one => one.Offset)];

    private async Task<Dictionary<TopicPartition, long>> OffsetsAsync(List<TopicPartition> partitions, OffsetSpec spec, CancellationToken cancellation) =>
        (await admin.ListOffsetsAsync(partitions.ToDictionary(static one => one, _ => spec), cancellation: cancellation).ConfigureAwait(false))
            .Where(static one => one.Error == ErrorCode.None).ToDictionary(static one => one.Partition, static one => one.Offset);
}
