using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Testing;

/// <summary>What is in the cluster.</summary>
public sealed partial class TestKafka
{
    /// <summary>So many records are shown when the expected one is not there.</summary>
    private const int ShownRecords = 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(5);

    /// <summary>The requests of clients since the start, oldest first; of very many the last ones. <see cref="Admin"/>'s are not among them.</summary>
    public IReadOnlyList<SeenRequest> Requests => faults.Seen;

    /// <summary>All records that a topic has now, partition by partition.</summary>
    /// <param name="committed">Whether records of open and aborted transactions are left out.</param>
    /// <exception cref="KafkaException">There is no such topic.</exception>
    public async Task<IReadOnlyList<ConsumeResult>> RecordsAsync(string topic, bool committed = false, CancellationToken cancellation = default)
    {
        await using var reader = Reader(committed);
        var partitions = await PartitionsOfAsync(reader, topic, cancellation).ConfigureAwait(false);
        var ends = await reader.EndOffsetsAsync(partitions, cancellation).ConfigureAwait(false);
        var starts = await reader.BeginningOffsetsAsync(partitions, cancellation).ConfigureAwait(false);
        reader.Assign(starts.Where(start => start.Value < ends[start.Key]));
        var records = new List<ConsumeResult>();
        while (ends.Any(end => starts[end.Key] < end.Value && reader.PositionOf(end.Key) < end.Value))
        {
            if (await reader.ConsumeAsync(LookPause, cancellation).ConfigureAwait(false) is { } record && record.Offset < ends[record.Partition])
            {
                records.Add(record);
            }
        }

        return [.. records.OrderBy(static record => record.Partition.Partition).ThenBy(static record => record.Offset)];
    }

    /// <summary>Waits for a record.</summary>
    /// <param name="within">How long it may take, in real time; 10 seconds if nothing is said.</param>
    /// <returns>The first such record that is found, also an old one.</returns>
    /// <exception cref="KafkaExpectationException">It does not come; the message has those that are there.</exception>
    public async Task<ConsumeResult> ExpectAsync(string topic, Func<ConsumeResult, bool> predicate, TimeSpan? within = null, bool committed = false, CancellationToken cancellation = default)
    {
        var (limit, began) = (within ?? Patience, Stopwatch.GetTimestamp());
        await using var reader = Reader(committed);
        var partitions = await PartitionsOfAsync(reader, topic, cancellation).ConfigureAwait(false);
        reader.Assign(await reader.BeginningOffsetsAsync(partitions, cancellation).ConfigureAwait(false));
        var (last, count) = (new Queue<ConsumeResult>(), 0);
        while (limit - Stopwatch.GetElapsedTime(began) is var left && left > TimeSpan.Zero)
        {
            if (await reader.ConsumeAsync(left, cancellation).ConfigureAwait(false) is not { } record)
            {
                continue;
            }

            if (predicate(record))
            {
                return record;
            }

            count++;
            last.Enqueue(record);
            if (last.Count > ShownRecords)
            {
                last.Dequeue();
            }
        }

        throw new KafkaExpectationException(
            $"no such record came to {topic} within {limit.TotalSeconds:0.###} s. It has {(count == 0 ? "none" : $"{count}{(count > last.Count ? $", the last {last.Count}" : "")}:{Environment.NewLine}{string.Join(Environment.NewLine, last.Select(Describe))}")}");
    }

    /// <summary>A consumer group as it is now.</summary>
    public async Task<GroupView> GroupAsync(string groupId, CancellationToken cancellation = default)
    {
        var described = (await Admin.DescribeGroupsAsync([groupId], cancellation).ConfigureAwait(false))[0];
        var offsets = (await Admin.ListGroupOffsetsAsync(groupId, cancellation: cancellation).ConfigureAwait(false))
            .Where(static offset => offset.Offset >= 0).ToDictionary(static offset => offset.Partition, static offset => offset.Offset);
        await using var reader = Reader(committed: true);
        var ends = offsets.Count == 0 ? new Dictionary<TopicPartition, long>() : await reader.EndOffsetsAsync(offsets.Keys, cancellation).ConfigureAwait(false);
        return new GroupView(groupId, described.State, described.Members, offsets, ends.ToDictionary(static end => end.Key, end => Math.Max(0, end.Value - offsets[end.Key])));
    }

    /// <summary>Waits until a consumer group is as expected.</summary>
    /// <param name="within">How long it may take, in real time; 10 seconds if nothing is said.</param>
    /// <exception cref="KafkaExpectationException">It is not; the message says how it is.</exception>
    public async Task<GroupView> ExpectGroupAsync(string groupId, Func<GroupView, bool> predicate, TimeSpan? within = null, CancellationToken cancellation = default)
    {
        var (limit, began) = (within ?? Patience, Stopwatch.GetTimestamp());
        while (true)
        {
            var group = await GroupAsync(groupId, cancellation).ConfigureAwait(false);
            if (predicate(group))
            {
                return group;
            }

            if (Stopwatch.GetElapsedTime(began) > limit)
            {
                throw new KafkaExpectationException($"not within {limit.TotalSeconds:0.###} s: {group}");
            }

            await Task.Delay(LookPause, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>The transactions about whose end nobody has decided.</summary>
    public Task<IReadOnlyList<TransactionListing>> OpenTransactionsAsync(CancellationToken cancellation = default) =>
        Admin.Transactions.ListAsync(new TransactionFilter { States = ["Ongoing"] }, cancellation);

    private static string Describe(ConsumeResult record) => $"  {record.Partition}@{record.Offset}  {record.KeyText ?? "(no key)"} = {record.ValueText ?? "(deleted)"}";

    private static async Task<IReadOnlyList<TopicPartition>> PartitionsOfAsync(KafkaConsumer reader, string topic, CancellationToken cancellation) =>
        [.. (await reader.PartitionsOfAsync(topic, cancellation).ConfigureAwait(false)).Select(partition => new TopicPartition(topic, partition.Partition))];

    private KafkaConsumer Reader(bool committed)
    {
        ThrowIfDisposed();
        return new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = BootstrapServers, Security = SecurityOfFirst(), ClientId = FaultTable.OwnClientId, ReadCommitted = committed, AllowAutoCreateTopics = false, EnableAutoCommit = false,
        });
    }
}
