using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>The destination of all records that tasks write. Its methods throw only <see cref="StreamsException"/>.</summary>
internal interface ITaskOutput
{
    int MaxRecordBytes { get; }

    int GetPartitionCount(string topic);

    /// <summary>Copies a record to the output.</summary>
    void Send(in ProducerRecord record);
}

/// <summary>Everything outside a task, which the runtime and the test driver provide differently.</summary>
internal sealed record TaskEnvironment(
    StreamTopology Topology, StreamTaskOptions Options, ITaskOutput Output, Func<long> WallClockMs, Func<string, object> OpenGlobalStore)
{
    /// <summary>Gets the time to wait for an empty input that has no lag; null to never wait for an input.</summary>
    public long? MaxInputWaitMs { get; init; }

    /// <summary>Gets the callback for a completed asynchronous call. Any thread may invoke it.</summary>
    public Action? Wake { get; init; }

    /// <summary>Gets the token that interrupts waits when the instance stops without committing.</summary>
    public CancellationToken Aborted { get; init; }
}
