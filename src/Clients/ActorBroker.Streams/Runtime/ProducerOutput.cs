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
    private const int TopicLookupTimeoutMs = 10_000;
    private const int MaxTopicLookups = 5;
    private const int DeferredOverheadBytes = 160;

    /// <summary>How far deferred records may exceed the size that causes a commit, before they open the transaction.</summary>
    private const long MaxExcessBytes = 64 << 20;

    private readonly StreamsInstance instance;
    private readonly OutputRejections? rejections;
    private readonly List<(ProducerRecord Record, Action<DeliveryReport>? OnDelivery)> deferred = [];
    private readonly KafkaProducer producer;
    private readonly bool isTransactional;
    private readonly CancellationToken aborted;
    private readonly ConcurrentDictionary<TopicPartition, long> endOffsets = [];
    private readonly Dictionary<string, int> partitionCounts = [];
    private volatile Exception? failure;
    private bool isInTransaction;

    /// <param name="rejections">Receives the records that brokers reject; null if they stop the instance.</param>
    public ProducerOutput(StreamsInstance instance, string? transactionalId = null, OutputRejections? rejections = null)
    {
        (this.instance, this.rejections) = (instance, rejections);
        var options = instance.Settings.ForProducer(transactionalId, OnBatchCompleted);
        (producer, isTransactional, aborted) = (new KafkaProducer(options), transactionalId is not null, instance.Aborted);
        MaxRecordBytes = options.MaxRequestBytes - RecordBatch.HeaderSize;
    }

    public int MaxRecordBytes { get; }

    /// <summary>Gets or sets whether records are discarded, because their task is closing and will not commit again.</summary>
    public bool IsDiscarding { get; set; }

    /// <summary>
    /// Gets or sets whether records wait in memory until the commit. The transaction then starts after all slow calls,
    /// which therefore do not count towards its timeout.
    /// </summary>
    public bool DefersTransaction { get; set; }

    public long DeferredBytes { get; private set; }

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

    public void Send(in ProducerRecord record) => Send(record, rejections is { IsTracking: true } ? rejections.OnEssentialDelivery : null);

    public void Send(in ProducerRecord record, StreamTask task, string nodeName) =>
        Send(record, rejections is { IsTracking: true } && !IsDiscarding ? rejections.Track(record, task, nodeName) : null);

    /// <summary>Waits until all records are acknowledged, and throws if any record failed.</summary>
    public void Flush()
    {
        SendDeferred();
        do
        {
            producer.FlushAsync(aborted).Block();
        }
        while (failure is null && rejections?.Handle() == true);

        partitionCounts.Clear();
        if (failure is { } error)
        {
            throw new StreamOutputException(error);
        }
    }

    public void CommitTransaction(Dictionary<TopicPartition, OffsetAndMetadata> offsets, StreamGroupSession member)
    {
        Begin();
        member.SendOffsetsAsync(producer, offsets, aborted).Block();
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

    private void Send(in ProducerRecord record, Action<DeliveryReport>? onDelivery)
    {
        if (IsDiscarding)
        {
            return;
        }

        if (!isTransactional || isInTransaction || (!DefersTransaction && deferred.Count == 0))
        {
            Enqueue(record, onDelivery);
            return;
        }

        deferred.Add((record.Copy(), onDelivery));
        DeferredBytes += DeferredOverheadBytes
            + RecordBatchBuilder.MaximumSizeOf(OptionalBytes.From(record.Key), OptionalBytes.From(record.Value), record.Headers);
        if (DeferredBytes - MaxExcessBytes > instance.Options.MaxUncommittedBytes)
        {
            SendDeferred();
        }
    }

    private void SendDeferred()
    {
        foreach (var (record, onDelivery) in deferred)
        {
            Enqueue(record, onDelivery);
        }

        deferred.Clear();
        DeferredBytes = 0;
    }

    private void Enqueue(in ProducerRecord record, Action<DeliveryReport>? onDelivery)
    {
        try
        {
            Begin();
            producer.EnqueueAsync(record, onDelivery, aborted).Block();
        }
        catch (Exception error)
        {
            throw Fail(record.Topic, error);
        }
    }

    private void Begin()
    {
        if (isTransactional && !isInTransaction)
        {
            producer.BeginTransaction();
            isInTransaction = true;
        }
    }

    private StreamOutputException Fail(string topic, Exception error) => new(failure ??= error switch
    {
        KafkaException { Error: ErrorCode.UnknownTopicOrPartition } =>
            new StreamsException($"Topic {topic} or the selected partition does not exist. Create it. ({error.Message})", error),
        KafkaException { Error: ErrorCode.RequestTimedOut } when IsMissing(topic) =>
            new StreamsException($"Topic {topic} does not exist. Create it. ({error.Message})", error),
        KafkaException { Error: ErrorCode.TransactionAbortable, InnerException: { } cause } when OutputRejections.IsRejection(cause) =>
            new RecordRejectedException(cause),
        _ => error,
    });

    /// <summary>Distinguishes a missing topic from an unreachable cluster, and from a topic that is being created.</summary>
    private bool IsMissing(string topic)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(instance.Stopping);
        limit.CancelAfter(TopicLookupTimeoutMs);
        var cluster = instance.Topics.Cluster;
        try
        {
            for (var attempt = 1; attempt <= MaxTopicLookups; attempt++)
            {
                cluster.UseTopic(topic);
                Task.Delay(instance.Settings.Common.RetryPause(attempt), limit.Token).Block();
                var known = cluster.RefreshAsync(limit.Token).Block().Topics.GetValueOrDefault(topic);
                if (known is { Error: not ErrorCode.UnknownTopicOrPartition })
                {
                    return false;
                }
            }

            return true;
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            return false;
        }
    }

    private void OnBatchCompleted(TopicPartition partition, long endOffset, Exception? error)
    {
        if (rejections is not null && OutputRejections.IsRejection(error))
        {
            if (isTransactional || !rejections.IsTracking)
            {
                failure ??= new RecordRejectedException(error!);
            }
        }
        else if (error is not null)
        {
            failure ??= error;
        }
        else if (endOffset >= 0)
        {
            endOffsets.AddOrUpdate(partition, static (_, end) => end, static (_, known, end) => Math.Max(known, end), endOffset);
        }
    }
}
