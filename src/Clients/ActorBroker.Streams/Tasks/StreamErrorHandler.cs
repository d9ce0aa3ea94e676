using System.Globalization;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams;

/// <summary>Applies the configured response to a failed record.</summary>
internal sealed class StreamErrorHandler(StreamTaskOptions options, ITaskOutput output)
{
    /// <summary>Limits the text of a header, since an exception's message may quote a large record.</summary>
    private const int MaxHeaderChars = 4096;

    private readonly ILogger log = StreamsTrace.Create(options);

    /// <summary>Returns if the task is to continue.</summary>
    public void Handle(StreamError error)
    {
        var action = Decide(error);
        StreamsTelemetry.CountError(options.ApplicationId, error, action);
        if (action == StreamErrorAction.DeadLetter)
        {
            output.Send(ToDeadLetter(error));
        }
        else if (action != StreamErrorAction.Skip)
        {
            throw new StreamProcessingException(error);
        }

        StreamsTrace.RecordFailed(log, error, action);
    }

    private static RecordHeader Header(string name, string? text) => text is null
        ? new($"__streams.errors.{name}", null)
        : new($"__streams.errors.{name}", Encoding.UTF8.GetBytes(text, 0, Math.Min(text.Length, MaxHeaderChars)));

    private StreamErrorAction Decide(StreamError error)
    {
        try
        {
            return options.OnError?.Invoke(error)
                ?? (options.DeadLetterTopic is null ? StreamErrorAction.Fail : StreamErrorAction.DeadLetter);
        }
        catch (Exception failure)
        {
            throw new StreamsException($"{error} OnError then failed: {failure.Message}", failure);
        }
    }

    private ProducerRecord ToDeadLetter(StreamError error)
    {
        var topic = options.DeadLetterTopic
            ?? throw new StreamsException($"{error} OnError returned DeadLetter, but DeadLetterTopic is not set.", error.Exception);
        var record = error.Record;
        RecordHeader[] headers =
        [
            .. record?.Headers ?? [],
            Header("exception", error.Exception.GetType().FullName),
            Header("message", error.Exception.Message),
            Header("stacktrace", error.Exception.ToString()),
            Header("topic", record?.Partition.Topic),
            Header("partition", (record?.Partition.Partition ?? -1).ToString(CultureInfo.InvariantCulture)),
            Header("offset", (record?.Offset ?? -1).ToString(CultureInfo.InvariantCulture)),
        ];
        var size = RecordBatchBuilder.MaximumSizeOf(OptionalBytes.From(record?.Key), OptionalBytes.From(record?.Value), headers);
        return size <= output.MaxRecordBytes
            ? new ProducerRecord(topic, record?.Key, record?.Value, Headers: headers)
            : throw new StreamsException(
                $"{error} Its dead letter of {size} bytes exceeds max.request.size. Raise that, or skip the record in OnError.",
                error.Exception);
    }
}
