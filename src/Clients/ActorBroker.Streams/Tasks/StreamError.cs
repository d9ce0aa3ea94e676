using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>The stage at which a record failed.</summary>
public enum StreamErrorKind
{
    /// <summary>The key, value or timestamp of an input record is not valid.</summary>
    Deserialization,

    /// <summary>A processor, a function or a punctuation threw an exception.</summary>
    Processing,

    /// <summary>An output record cannot be serialized, exceeds <c>max.request.size</c>, or is rejected by a broker.</summary>
    Production,
}

/// <summary>The response to a failed record.</summary>
public enum StreamErrorAction
{
    /// <summary>Stops the instance with a <see cref="StreamProcessingException"/>, without committing the record.</summary>
    Fail,

    /// <summary>Logs the error and continues.</summary>
    Skip,

    /// <summary>Writes the input record to <see cref="StreamTaskOptions.DeadLetterTopic"/> and continues.</summary>
    DeadLetter,
}

/// <summary>Describes a failed record.</summary>
/// <param name="Kind">The stage that failed.</param>
/// <param name="Exception">The cause.</param>
/// <param name="Task">The task.</param>
/// <param name="Processor">The name of the node that failed.</param>
/// <param name="Record">The task's input record; for a delayed result its last input, and null in a punctuation.</param>
public sealed record StreamError(StreamErrorKind Kind, Exception Exception, StreamTaskId Task, string Processor, ConsumeResult? Record)
{
    /// <summary>Returns the stage, the record's topic, partition and offset, and the cause.</summary>
    public override string ToString()
    {
        var record = Record is null ? "" : $" for topic {Record.Partition.Topic}, partition {Record.Partition.Partition}, "
            + $"offset {Record.Offset}";
        return $"{Kind} failed{record} in '{Processor}' of task {Task}: {Exception.Message.TrimEnd('.')}.";
    }
}

/// <summary>A record failed, and the error handler did not skip it.</summary>
public sealed class StreamProcessingException(StreamError error)
    : StreamsException($"{error} To continue after such errors, set DeadLetterTopic or OnError.", error.Exception)
{
    /// <summary>Gets the failure.</summary>
    public StreamError Error { get; } = error;
}
