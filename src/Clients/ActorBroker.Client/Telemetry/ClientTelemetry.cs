using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Client;

/// <summary>
/// Client traces and metrics that follow the OpenTelemetry messaging conventions. Records carry the W3C trace context
/// in their headers (<c>traceparent</c>, <c>tracestate</c>). Nothing is recorded without a listener.
/// </summary>
public static class ClientTelemetry
{
    /// <summary>The name of the activity source and the meter.</summary>
    public const string Name = "ActorBroker.Client";

    private const string SystemName = "messaging.system";
    private const string Operation = "messaging.operation.name";
    private const string OperationType = "messaging.operation.type";
    private const string Destination = "messaging.destination.name";
    private const string Partition = "messaging.destination.partition.id";
    private const string Offset = "messaging.kafka.offset";
    private const string Group = "messaging.consumer.group.name";
    private const string Error = "error.type";

    private static readonly ActivitySource Source = new(Name);
    private static readonly Meter Meter = new(Name);
    private static readonly Counter<long> Sent = Meter.CreateCounter<long>("messaging.client.sent.messages", "{message}",
        "The number of records that producers attempted to send.");
    private static readonly Counter<long> Consumed = Meter.CreateCounter<long>("messaging.client.consumed.messages", "{message}",
        "The number of records that consumers returned to the application.");
    private static readonly Histogram<double> Duration = Meter.CreateHistogram<double>(
        "messaging.client.operation.duration", "s", "The duration of requests that carry records.",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5,
            0.75, 1, 2.5, 5, 7.5, 10] });

    /// <summary>
    /// Starts an activity for processing a record, as part of the trace that produced it. Dispose the activity when
    /// processing ends. Returns null if there is no listener.
    /// </summary>
    /// <param name="group">The consumer group id.</param>
    public static Activity? StartProcessing(ConsumeResult record, string? group = null)
    {
        if (!Source.HasListeners())
        {
            return null;
        }

        ActivityContext.TryParse(HeaderOf(record, "traceparent"), HeaderOf(record, "tracestate"), isRemote: true, out var producer);
        var activity = Source.StartActivity($"process {record.Partition.Topic}", ActivityKind.Consumer, producer);
        Describe(activity, "process", "process", record.Partition.Topic);
        activity?.SetTag(Partition, record.Partition.Partition.ToString()).SetTag(Offset, record.Offset).SetTag(Group, group);
        return activity;
    }

    /// <summary>Marks an activity as failed.</summary>
    public static void Fail(Activity? activity, Exception problem) => activity?.SetTag(Error, ErrorOf(problem)).SetStatus(ActivityStatusCode.Error, problem.Message);

    /// <summary>Begins the sending of a record, which gets the trace's context into its headers. One that has a context keeps it: it was made there.</summary>
    internal static Activity? StartSending(ref ProducerRecord record)
    {
        if (!Source.HasListeners())
        {
            return null;
        }

        var caller = Activity.Current;
        var activity = Source.StartActivity($"send {record.Topic}", ActivityKind.Producer);
        Describe(activity, "send", "send", record.Topic);

        // It ends on another thread, and what the caller does next is no part of it.
        Activity.Current = caller;
        var given = record.Headers ?? [];
        if ((activity ?? caller) is { IdFormat: ActivityIdFormat.W3C, Id: { } id } context && !given.Any(static header => header.Key == "traceparent"))
        {
            List<RecordHeader> headers = [.. given, new RecordHeader("traceparent", Encoding.ASCII.GetBytes(id))];
            if (context.TraceStateString is { Length: > 0 } state)
            {
                headers.Add(new RecordHeader("tracestate", Encoding.ASCII.GetBytes(state)));
            }

            record = record with { Headers = [.. headers] };
        }

        return activity;
    }

    /// <summary>Ends the sending of a record.</summary>
    internal static void EndSending(Activity? activity, RecordMetadata? metadata, Exception? problem)
    {
        if (activity is null)
        {
            return;
        }

        if (problem is not null)
        {
            Fail(activity, problem);
        }
        else if (metadata is not null)
        {
            activity.SetTag(Partition, metadata.Partition.Partition.ToString()).SetTag(Offset, metadata.Offset);
        }

        activity.Stop();
    }

    internal static void CountSent(TopicPartition partition, int count, Exception? problem)
    {
        if (Sent.Enabled)
        {
            Sent.Add(count, Tags("send", partition.Topic, problem));
        }
    }

    internal static void CountConsumed(TopicPartition partition, int count)
    {
        if (Consumed.Enabled)
        {
            Consumed.Add(count, Tags("poll", partition.Topic, null));
        }
    }

    /// <param name="started">As <see cref="Stopwatch.GetTimestamp"/> said it.</param>
    internal static void CountRequest(string operation, BrokerAddress broker, long started, Exception? problem)
    {
        if (Duration.Enabled)
        {
            var tags = Tags(operation, null, problem);
            tags.Add("server.address", broker.Host);
            tags.Add("server.port", broker.Port);
            Duration.Record(Stopwatch.GetElapsedTime(started).TotalSeconds, tags);
        }
    }

    private static TagList Tags(string operation, string? topic, Exception? problem)
    {
        var tags = new TagList { { SystemName, "kafka" }, { Operation, operation } };
        if (topic is not null)
        {
            tags.Add(Destination, topic);
        }

        if (problem is not null)
        {
            tags.Add(Error, ErrorOf(problem));
        }

        return tags;
    }

    private static void Describe(Activity? activity, string operation, string type, string topic) =>
        activity?.SetTag(SystemName, "kafka").SetTag(Operation, operation).SetTag(OperationType, type).SetTag(Destination, topic);

    private static string ErrorOf(Exception problem) => problem is KafkaException known ? known.Error.ToString() : problem.GetType().FullName!;

    private static string? HeaderOf(ConsumeResult record, string key) =>
        record.Headers.LastOrDefault(header => header.Key == key) is { Value: { } value } ? Encoding.ASCII.GetString(value.Span) : null;
}
