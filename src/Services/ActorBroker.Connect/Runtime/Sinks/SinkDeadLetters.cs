using System.Text;
using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.Connect.Runtime;

/// <summary>Writes a sink's skipped records to its dead-letter topic, if it has one. This class is thread-safe.</summary>
internal sealed class SinkDeadLetters(TaskRun run, ConnectorClients clients)
{
    private readonly SinkFrameworkOptions options = clients.Spec.Sink;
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
        if (producer is null)
        {
            return;
        }

        RecordHeader[] headers = [.. record.Headers, .. options.DeadLetterHeaders ? Describe(record, stage, error) : []];
        long? timestamp = record.TimestampMs < 0 ? null : record.TimestampMs;
        var letter = new ProducerRecord(options.DeadLetterTopic, record.Key, record.Value, null, timestamp, headers);
        run.Statistics.Add(TaskCounter.DeadLetters);
        try
        {
            await producer.EnqueueAsync(letter, Report, run.Aborting);
        }
        catch (KafkaException rejection)
        {
            Report(new DeliveryReport(null, rejection));
        }

        var size = RecordBatchBuilder.MaximumSizeOf(OptionalBytes.From(record.Key), OptionalBytes.From(record.Value), headers);
        if (failure is not null || Interlocked.Add(ref unflushedBytes, size) > run.Runtime.Memory.ClientBytes)
        {
            await FlushAsync();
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

    private void Report(DeliveryReport report)
    {
        if (report.Error is { } error)
        {
            run.Statistics.Add(TaskCounter.DeadLetterFailures);
            run.Fail(failure ??= new IOException($"Failed to write a dead letter to {options.DeadLetterTopic}: {error.Message}", error));
        }
    }
}
