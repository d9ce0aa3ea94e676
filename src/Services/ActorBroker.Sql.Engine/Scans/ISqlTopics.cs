using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Sql.Engine.Catalog;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>The offsets of a partition from <paramref name="Start"/> up to, but not including, <paramref name="End"/>.</summary>
internal readonly record struct SqlOffsetRange(TopicPartition Partition, long Start, long End)
{
    public long Length => Math.Max(0, End - Start);
}

/// <summary>The cluster as transient queries use it. Only committed records are visible.</summary>
internal interface ISqlTopics
{
    Task<IEnumerable<string>> ListAsync(CancellationToken cancellation);

    /// <summary>Returns null if the topic does not exist.</summary>
    Task<SqlTopicSpec?> DescribeAsync(string topic, CancellationToken cancellation);

    /// <summary>Returns each partition's offsets from its first record at or after a time. Null is the beginning.</summary>
    Task<SqlOffsetRange[]> GetRangesAsync(IReadOnlyDictionary<TopicPartition, long?> fromMs, CancellationToken cancellation);

    /// <summary>Creates a topic that accepts and retains the records of another, if there is one.</summary>
    Task CreateAsync(NewTopic topic, string? source, CancellationToken cancellation);

    /// <summary>Starts to fetch at the start of each range. The cursor does not stop at its end.</summary>
    ISqlCursor OpenCursor(IReadOnlyList<SqlOffsetRange> ranges);

    ISqlProducer OpenProducer();
}

internal interface ISqlCursor : IAsyncDisposable
{
    /// <summary>Appends some fetched records without waiting. Returns the next offset, and the end offset if it is known.</summary>
    (long Position, long? End) Read(TopicPartition partition, List<ConsumeResult> records);

    void Remove(TopicPartition partition);

    /// <summary>Waits for more records, but only briefly.</summary>
    Task WaitAsync(CancellationToken cancellation);
}

internal interface ISqlProducer : IAsyncDisposable
{
    /// <summary>Completes when the record is acknowledged. Overlapping calls keep their order.</summary>
    Task ProduceAsync(ProducerRecord record, CancellationToken cancellation);
}
