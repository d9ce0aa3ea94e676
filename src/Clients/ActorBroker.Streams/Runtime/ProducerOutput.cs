using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>A client error inside a processor's call. It bypasses the error handler.</summary>
internal sealed class StreamOutputException(Exception cause) : StreamsException($"Failed to write the output: {cause.Message}", cause);

/// <summary>A thread's producer and its open transaction. After any failure it rejects all commits, and must be replaced.</summary>
internal sealed class ProducerOutput : ITaskOutput, IDisposable
{
    private const int AbortTimeoutMs = 2000;

    private readonly KafkaProducer producer;
    private readonly bool isTransactional;
    private readonly CancellationToken aborted;
    private readonly ConcurrentDictionary<TopicPartition, long> endOffsets = [];
    private readonly Dictionary<string, int> partitionCounts = [];
    private volatile Exception? failure;
    private bool isInTransaction;

    public ProducerOutput(StreamClientSettings settings, string? transactionalId, CancellationToken aborted)
    {
        var options = settings.ForProducer(transactionalId, OnBatchCompleted);
        (producer, isTransactional, this.aborted) = (new KafkaProducer(options), transactionalId is not null, aborted);
        MaxRecordBytes = options.MaxRequestBytes - RecordBatch.HeaderSize;
    }

    public int MaxRecordBytes { get; }

    /// <summary>Gets or sets whether records are discarded, because their task is closing and will not commit again.</summary>
    public bool IsDiscarding { get; set; }

    /// <summary>Completes or aborts the transaction that the thread's previous producer left open.</summary>
    public void Initialize(CancellationToken cancellation)
    {
        if (isTransactional)
        {
            producer.InitTransactionsAsync(cancellation).Block();
        }
    }

    public int GetPartitionCount(string topic)
    {
        try
        {
            return partitionCounts.TryGetValue(topic, out var count)
                ? count
                : partitionCounts[topic] = producer.PartitionsOfAsync(topic, aborted).Block().Count;
        }
        catch (Exception error)
        {
            throw Fail(topic, error);
        }
    }

    public void Send(in ProducerRecord record)
    {
        if (IsDiscarding)
        {
            return;
        }

        try
        {
            Begin();
            producer.EnqueueAsync(record, null, aborted).Block();
        }
        catch (Exception error)
        {
            throw Fail(record.Topic, error);
        }
    }

    /// <summary>Waits until all records are acknowledged, and throws if any record failed.</summary>
    public void Flush()
    {
        producer.FlushAsync(aborted).Block();
        partitionCounts.Clear();
        if (failure is { } error)
        {
            throw new StreamOutputException(error);
        }
    }

    public void CommitTransaction(Dictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata member)
    {
        Begin();
        producer.SendOffsetsToTransactionAsync(offsets, member, aborted).Block();
        producer.CommitTransactionAsync(aborted).Block();
        isInTransaction = false;
    }

    /// <summary>Returns the offset after a partition's last acknowledged record, if it has changed since the last call.</summary>
    public bool TryTakeEndOffset(TopicPartition partition, out long offset) => endOffsets.TryRemove(partition, out offset);

    /// <summary>Discards the unsent records, and attempts to abort the open transaction.</summary>
    public void Dispose()
    {
        using var limit = new CancellationTokenSource(isInTransaction ? AbortTimeoutMs : 0);
        producer.CloseAsync(limit.Token).Block();
    }

    private void Begin()
    {
        if (isTransactional && !isInTransaction)
        {
            producer.BeginTransaction();
            isInTransaction = true;
        }
    }

    private StreamOutputException Fail(string topic, Exception error) =>
        new(failure ??= error is KafkaException { Error: ErrorCode.UnknownTopicOrPartition }
            ? new StreamsException($"Topic {topic} or the selected partition does not exist. Create it. ({error.Message})", error)
            : error);

    private void OnBatchCompleted(TopicPartition partition, long endOffset, Exception? error)
    {
        if (error is not null)
        {
            failure ??= error;
        }
        else if (endOffset >= 0)
        {
            endOffsets.AddOrUpdate(partition, static (_, end) => end, static (_, known, end) => Math.Max(known, end), endOffset);
        }
    }
}
