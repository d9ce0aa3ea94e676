using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Tests.Scans;

/// <summary>Topics in memory, for transient queries without a broker.</summary>
internal sealed class MemoryTopics : ISqlTopics
{
    private readonly Dictionary<string, List<ConsumeResult>[]> topics = [];

    public SqlQueryContext Context(SqlCatalog catalog) =>
        new(new() { BootstrapServers = "" }, catalog, SqlLimits.Default) { Topics = this, FromBeginning = true };

    public void Create(string topic, int partitions) =>
        topics.TryAdd(topic, [.. Enumerable.Range(0, partitions).Select(static _ => new List<ConsumeResult>())]);

    public void Append(ProducerRecord record)
    {
        var logs = topics[record.Topic];
        var number = record.Partition ?? (record.Key is { } key ? Murmur2.PartitionOf(key.Span, logs.Length) : 0);
        logs[number].Add(
            new(new(record.Topic, number), logs[number].Count, record.TimestampMs ?? 0, record.Key, record.Value, record.Headers ?? [], 0));
    }

    public List<ConsumeResult> RecordsOf(string topic) => [.. topics[topic].SelectMany(static log => log)];

    public Task<IEnumerable<string>> ListAsync(CancellationToken cancellation) => Task.FromResult<IEnumerable<string>>(topics.Keys);

    public Task<SqlTopicSpec?> DescribeAsync(string topic, CancellationToken cancellation) => Task.FromResult(
        topics.TryGetValue(topic, out var logs) ? new SqlTopicSpec(topic, logs.Length, 1, new Dictionary<string, string>()) : null);

    public Task<SqlOffsetRange[]> GetRangesAsync(IReadOnlyDictionary<TopicPartition, long?> fromMs, CancellationToken cancellation) =>
        Task.FromResult(fromMs.Select(at => new SqlOffsetRange(
            at.Key, LogOf(at.Key).TakeWhile(record => record.TimestampMs < at.Value).Count(), LogOf(at.Key).Count)).ToArray());

    public Task CreateAsync(NewTopic topic, string? source, CancellationToken cancellation)
    {
        Create(topic.Name, topic.Partitions);
        return Task.CompletedTask;
    }

    public ISqlCursor OpenCursor(IReadOnlyList<SqlOffsetRange> ranges) =>
        new Cursor(this, ranges.ToDictionary(static range => range.Partition, static range => (int)range.Start));

    public ISqlProducer OpenProducer() => new Producer(this);

    private List<ConsumeResult> LogOf(TopicPartition partition) => topics[partition.Topic][partition.Partition];

    private sealed class Producer(MemoryTopics owner) : ISqlProducer
    {
        public Task ProduceAsync(ProducerRecord record, CancellationToken cancellation)
        {
            owner.Append(record);
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync() => default;
    }

    private sealed class Cursor(MemoryTopics owner, Dictionary<TopicPartition, int> positions) : ISqlCursor
    {
        public (long Position, long? End) Read(TopicPartition partition, List<ConsumeResult> records)
        {
            // Small batches exercise the boundaries between them.
            records.AddRange(owner.LogOf(partition).Skip(positions[partition]).Take(7));
            return (positions[partition] += records.Count, owner.LogOf(partition).Count);
        }

        public void Remove(TopicPartition partition) => positions.Remove(partition);

        public Task WaitAsync(CancellationToken cancellation) => Task.Delay(10, cancellation);

        public ValueTask DisposeAsync() => default;
    }
}
