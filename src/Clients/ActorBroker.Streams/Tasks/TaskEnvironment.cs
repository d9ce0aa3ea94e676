using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>The destination of all records that tasks write. Its failures are <see cref="StreamsException"/>s.</summary>
internal interface ITaskOutput
{
    int MaxRecordBytes { get; }

    int GetPartitionCount(string topic);

    /// <summary>Copies a record to the output.</summary>
    void Send(in ProducerRecord record);

    /// <summary>Copies a node's result to the output. If a broker rejects it, the task's error handler receives the error.</summary>
    /// <exception cref="KafkaException">A broker rejected this record before a rollback.</exception>
    void Send(in ProducerRecord record, StreamTask task, string nodeName) => Send(record);
}

/// <summary>Everything outside a task, which the runtime and the test driver provide differently.</summary>
internal sealed record TaskEnvironment(
    StreamTopology Topology, StreamTaskOptions Options, ITaskOutput Output, Func<long> WallClockMs, Func<string, object> OpenGlobalStore)
{
    /// <summary>Gets the time to wait for an empty input that has no lag; null to never wait for an input.</summary>
    public long? MaxInputWaitMs { get; init; }

    /// <summary>Gets the callback for a completed asynchronous call. Any thread may invoke it.</summary>
    public Action? Wake { get; init; }

    /// <summary>Gets the callback that the task's thread invokes before it forwards the result of an asynchronous call.</summary>
    public Action? OnCallCompleted { get; init; }

    /// <summary>Gets the condition for input records after which the task requests a commit.</summary>
    public Func<ConsumeResult, bool>? CommitsAfter { get; init; }

    /// <summary>Gets the lookup of a source topic's partition count; null to not check the partitions of keys.</summary>
    public Func<string, int>? PartitionCountOf { get; init; }

    /// <summary>Gets whether the wall clock is comparable with timestamps, so that a stream time in the future is logged.</summary>
    public bool HasRealClock { get; init; } = true;

    /// <summary>Gets the token that interrupts waits when the instance stops without committing.</summary>
    public CancellationToken Aborted { get; init; }
}
