using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Connect.Runtime;

/// <summary>Writes a sink's skipped records to its dead-letter topic, if it has one. This class is thread-safe.</summary>
internal sealed class SinkDeadLetters(TaskRun run, ConnectorClients clients)
{
    private readonly SinkFrameworkOptions options = clients.Spec.Sink;
    private readonly ConcurrentDictionary<TopicPartition, long> unflushed = [];
    private readonly HashSet<string> reportTopics = [];
    private KafkaProducer? producer;
    private volatile Exception? failure;
    private long unflushedBytes;

    public async Task StartAsync()
    {
        if (options.DeadLetterTopic.Length > 0)
        {
            var replicas = await clients.LimitReplicasAsync(options.DeadLetterReplicas, run.Stopping);
            await clients.TryCreateAsync(new NewTopic(options.DeadLetterTopic, 1, replicas), run.Stopping);
            producer = clients.CreateDeadLetterProducer(run.Setup.Id);
        }
    }

    public async Task SendAsync(ConsumeResult record, ErrorStage stage, Exception error)
    {
        if (producer is null || options.DeadLetterTopic.Length == 0 || run.Handle.DeadLetters.Contains(record))
        {
            return;
        }

        RecordHeader[] headers = [.. record.Headers, .. options.DeadLetterHeaders ? Describe(record, stage, error) : []];
        long? timestamp = record.TimestampMs < 0 ? null : record.TimestampMs;
        var letter = new ProducerRecord(options.DeadLetterTopic, record.Key, record.Value, null, timestamp, headers);
        run.Statistics.Add(TaskCounter.DeadLetters);
        unflushed.TryAdd(record.Partition, record.Offset);
        var (partition, offset, timestampMs) = (record.Partition, record.Offset, record.TimestampMs);
        try
        {
            await producer.EnqueueAsync(letter, Report, run.Aborting);
        }
        catch (KafkaException rejection)
        {
            Report(new DeliveryReport(null, rejection));
        }

        await FlushIfFullAsync(letter, headers);

        void Report(DeliveryReport report)
        {
            if (report.Error is { } cause)
            {
                run.Statistics.Add(TaskCounter.DeadLetterFailures);
                failure ??= new IOException($"Failed to write a dead letter to {options.DeadLetterTopic}: {cause.Message}", cause);
                run.Fail(failure);
            }
            else
            {
                run.Handle.DeadLetters.Add(partition, offset, timestampMs);
            }
        }
    }

    /// <summary>Writes a task's own report about a record, which is flushed like a dead letter. Calls must not overlap.</summary>
    public async Task PublishAsync(SinkReportTopic topic, ConsumeResult record, byte[] value, CancellationToken cancellation)
    {
        if (reportTopics.Add(topic.Name))
        {
            if (run.Runtime.CheckOutputTopic(topic.Name) is { } problem)
            {
                throw new InvalidOperationException($"Failed to write a report: {problem}");
            }

            var replicas = await clients.LimitReplicasAsync(topic.Replicas, cancellation);
            await clients.TryCreateAsync(new NewTopic(topic.Name, topic.Partitions, replicas), cancellation);
        }

        RecordHeader[] headers =
        [
            Input("topic", record.Partition.Topic), Input("partition", record.Partition.Partition), Input("offset", record.Offset),
            Input("timestamp", record.TimestampMs),
        ];
        var report = new ProducerRecord(topic.Name, record.Key, value, Headers: headers);
        producer ??= clients.CreateDeadLetterProducer(run.Setup.Id);
        unflushed.TryAdd(record.Partition, record.Offset);
        await producer.EnqueueAsync(report, Check, cancellation);
        await FlushIfFullAsync(report, headers);

        static RecordHeader Input(string name, object value) => new("input_record_" + name, Encoding.UTF8.GetBytes($"{value}"));

        void Check(DeliveryReport delivery)
        {
            if (delivery.Error is { } error)
            {
                run.Fail(failure ??= new IOException($"Failed to write a report to {topic.Name}: {error.Message}", error));
            }
        }
    }

    /// <summary>Waits for all dead letters. It throws if one was lost, so that no offset is committed past it.</summary>
    public async Task FlushAsync()
    {
        Volatile.Write(ref unflushedBytes, 0);
        await (producer?.FlushAsync(run.Aborting) ?? Task.CompletedTask);
        if (failure is { } lost)
        {
            throw lost;
        }

        unflushed.Clear();
    }

    /// <summary>Waits for all dead letters, and returns the first offset of each partition whose dead letter may be lost.</summary>
    public async Task<IReadOnlyDictionary<TopicPartition, long>> SettleAsync()
    {
        await (producer?.FlushAsync(run.Aborting) ?? Task.CompletedTask);
        return unflushed.Where(_ => failure is not null).ToDictionary();
    }

    public ValueTask CloseAsync() => producer?.CloseAsync(run.Aborting) ?? default;

    private static RecordHeader Header(string name, string value) => new("__connect.errors." + name, Encoding.UTF8.GetBytes(value));

    /// <summary>Uses Java's names for Connect's own exceptions, which consumers of dead letters match on.</summary>
    private static string ClassNameOf(Exception error) => error switch
    {
        ConnectDataException => "org.apache.kafka.connect.errors.DataException",
        RetriableConnectException => "org.apache.kafka.connect.errors.RetriableException",
        _ => error.GetType().ToString(),
    };

    private Task FlushIfFullAsync(ProducerRecord record, RecordHeader[] headers)
    {
        var size = RecordBatchBuilder.MaximumSizeOf(OptionalBytes.From(record.Key), OptionalBytes.From(record.Value), headers);
        var isFull = Interlocked.Add(ref unflushedBytes, size) > run.Runtime.Memory.ClientBytes;
        return isFull || failure is not null ? FlushAsync() : Task.CompletedTask;
    }

    private RecordHeader[] Describe(ConsumeResult record, ErrorStage stage, Exception error) =>
    [
        Header("topic", record.Partition.Topic),
        Header("partition", $"{record.Partition.Partition}"),
        Header("offset", $"{record.Offset}"),
        Header("connector.name", clients.Spec.Name),
        Header("task.id", $"{run.Setup.Id}"),
        Header("stage", stage.Name),
        Header("class.name", stage.ClassName),
        Header("exception.class.name", ClassNameOf(error)),
        Header("exception.message", run.Sanitize(error.Message)),
        Header("exception.stacktrace", run.Sanitize(error.ToString())),
    ];
}
