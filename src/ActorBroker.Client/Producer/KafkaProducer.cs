using System.Diagnostics;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Client;

/// <summary>
/// Produces records: gathers them in batches per partition, compresses, sends and repeats. Safe for several threads; one producer for a
/// whole program is usual. With idempotence (the default) retries neither double nor reorder records.
/// </summary>
public sealed partial class KafkaProducer : IAsyncDisposable
{
    private readonly ProducerOptions options;
    private readonly ClusterClient cluster;
    private readonly BufferMemory memory;
    private readonly ProducerTransactions? transactions;
    private readonly ProducerSender sender;
    private readonly StickyPartitions sticky;
    private int closed;

    /// <summary>Connects when there is something to send.</summary>
    public KafkaProducer(ProducerOptions options)
    {
        options.ValidateProducer();
        this.options = options;
        var figures = new OwnFigures("producer", [("transactional_id", options.TransactionalId)]);
        cluster = new ClusterClient(options, options.AllowAutoCreateTopics, figures: figures);
        memory = new BufferMemory(options.BufferMemoryBytes);
        sticky = new StickyPartitions(options.BatchSizeBytes, options.Random);
        transactions = options.TransactionalId is null ? null : new ProducerTransactions(cluster, options);
        sender = new ProducerSender(cluster, options, memory, transactions, figures);
    }

    /// <summary>By which the cluster knows this client; null unless an operator's subscription asked for its metrics.</summary>
    public Guid? ClientInstanceId => cluster.InstanceId;

    /// <summary>
    /// Produces one record; completes when it is delivered. A call that has to wait for metadata or for room in the buffer may be overtaken by the next one, also
    /// with the same key, if that one does not await it: for an order without waiting for each delivery, await <see cref="EnqueueAsync(ProducerRecord, Action{DeliveryReport}?, CancellationToken)"/>.
    /// </summary>
    /// <exception cref="KafkaException">The record was not delivered.</exception>
    public Task<RecordMetadata> ProduceAsync(ProducerRecord record, CancellationToken cancellation = default)
    {
        var delivery = new TaskCompletionSource<RecordMetadata>(TaskCreationOptions.RunContinuationsAsynchronously);
        var enqueuing = EnqueueAsync(record, delivery, null, cancellation);
        return enqueuing.IsCompletedSuccessfully ? delivery.Task.WaitAsync(cancellation) : EnqueuedAsync(enqueuing, delivery.Task, cancellation);

        static async Task<RecordMetadata> EnqueuedAsync(ValueTask enqueuing, Task<RecordMetadata> delivered, CancellationToken cancellation)
        {
            await enqueuing.ConfigureAwait(false);
            return await delivered.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Hands one record over; completes when it has its place in the buffer, before it is delivered. Records of a partition are delivered in the order of
    /// calls, if each call is awaited before the next.</summary>
    /// <param name="onDelivery">Called when the record's fate is known, by the thread that receives answers: it must not block. Calls for different brokers may overlap.</param>
    /// <exception cref="KafkaException">There is no room or no metadata within <see cref="ProducerOptions.MaxBlockMs"/>, or the record is too large.</exception>
    public ValueTask EnqueueAsync(ProducerRecord record, Action<DeliveryReport>? onDelivery = null, CancellationToken cancellation = default) =>
        EnqueueAsync(record, null, onDelivery, cancellation);

    /// <summary>Sends without lingering everything that was produced before, and completes when its fate is known.</summary>
    public Task FlushAsync(CancellationToken cancellation = default) => sender.FlushAsync(cancellation);

    /// <summary>The partitions of a topic.</summary>
    public async Task<IReadOnlyList<PartitionDescription>> PartitionsOfAsync(string topic, CancellationToken cancellation = default) =>
        (await cluster.GetTopicAsync(topic, cancellation).ConfigureAwait(false)).Partitions;

    /// <summary>Flushes, or aborts the open transaction, at most for the delivery timeout, and closes the connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref closed, 1) == 1)
        {
            return;
        }

        try
        {
            using var limit = new CancellationTokenSource(options.DeliveryTimeoutMs);
            await (transactions is { IsUnderWay: true } ? AbortTransactionAsync(limit.Token) : sender.FlushAsync(limit.Token)).ConfigureAwait(false);
            if (options.Acks == Acks.None)
            {
                await cluster.DrainAsync(limit.Token).ConfigureAwait(false);
            }
        }
        catch (Exception problem) when (problem is OperationCanceledException or KafkaException)
        {
            // What is left fails below, and its callers are told. The coordinator aborts the transaction after its timeout.
        }

        await sender.DisposeAsync().ConfigureAwait(false);
        await cluster.DisposeAsync().ConfigureAwait(false);
    }

    private ValueTask EnqueueAsync(ProducerRecord record, TaskCompletionSource<RecordMetadata>? task, Action<DeliveryReport>? callback, CancellationToken cancellation)
    {
        var activity = ClientTelemetry.StartSending(ref record);
        return activity is null ? AppendAsync(record, task, callback, null, cancellation) : AppendTracedAsync(record, task, callback, activity, cancellation);
    }

    private async ValueTask AppendTracedAsync(ProducerRecord record, TaskCompletionSource<RecordMetadata>? task, Action<DeliveryReport>? callback, Activity activity, CancellationToken cancellation)
    {
        try
        {
            await AppendAsync(record, task, callback, activity, cancellation).ConfigureAwait(false);
        }
        catch (Exception problem)
        {
            ClientTelemetry.EndSending(activity, null, problem);
            throw;
        }
    }

    private async ValueTask AppendAsync(ProducerRecord record, TaskCompletionSource<RecordMetadata>? task, Action<DeliveryReport>? callback, Activity? activity, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref closed) == 1, this);
        transactions?.ThrowUnlessOpen();
        var size = RecordBatchBuilder.MaximumSizeOf(OptionalBytes.From(record.Key), OptionalBytes.From(record.Value), record.Headers);
        if (size + RecordBatch.HeaderSize > options.MaxRequestBytes)
        {
            throw new KafkaException(ErrorCode.MessageTooLarge, $"a record of {size} bytes does not fit into a request of {options.MaxRequestBytes}");
        }

        var topic = await GetTopicAsync(record.Topic, cancellation).ConfigureAwait(false);
        var partition = Choose(record, topic, size);
        await memory.ReserveAsync(size, options.MaxBlockMs, cancellation).ConfigureAwait(false);
        var now = record.TimestampMs ?? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var queue = sender.QueueOf(new TopicPartition(record.Topic, partition));
        var delivery = new Delivery(task, callback, now, activity);
        bool wake;
        try
        {
            wake = transactions is null ? queue.Append(record, size, delivery, Environment.TickCount64) : transactions.Append(queue, record, size, delivery, Environment.TickCount64);
        }
        catch
        {
            memory.Release(size);
            throw;
        }

        if (wake && task is not null)
        {
            sender.SendOrWake();
        }
        else if (wake)
        {
            sender.Wake();
        }
    }

    private ValueTask<TopicDescription> GetTopicAsync(string topic, CancellationToken cancellation)
    {
        var loading = cluster.GetTopicAsync(topic, cancellation);
        return loading.IsCompletedSuccessfully ? loading : WithinBlockTimeAsync(topic, loading.AsTask(), cancellation);
    }

    private async ValueTask<TopicDescription> WithinBlockTimeAsync(string topic, Task<TopicDescription> loading, CancellationToken cancellation)
    {
        try
        {
            return await loading.WaitAsync(TimeSpan.FromMilliseconds(options.MaxBlockMs), cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException problem)
        {
            throw new KafkaException(ErrorCode.RequestTimedOut, $"nothing is known about topic {topic} after {options.MaxBlockMs} ms", problem);
        }
    }

    private int Choose(in ProducerRecord record, TopicDescription topic, int size)
    {
        if (record.Partition is { } given)
        {
            return (uint)given < (uint)topic.Partitions.Count
                ? given
                : throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"topic {topic.Name} has partitions 0 to {topic.Partitions.Count - 1}, not {given}");
        }

        return (record.Key, options.Partitioner) switch
        {
            ({ } key, Partitioner.Murmur2) => Murmur2.PartitionOf(key.Span, topic.Partitions.Count),
            ({ IsEmpty: false } key, Partitioner.Crc32) => Crc32.PartitionOf(key.Span, topic.Partitions.Count),
            _ => sticky.Next(topic, size),
        };
    }
}
