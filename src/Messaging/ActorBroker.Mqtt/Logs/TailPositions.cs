namespace ActorBroker.Mqtt.Logs;

/// <summary>The streams and positions of a <see cref="MessageTail"/> at one moment. It is immutable, including its arrays.</summary>
/// <param name="Streams">The registered streams, by number.</param>
/// <param name="Closed">The numbers of the closed streams.</param>
/// <param name="Positions">The offset of each stream's next record; empty until the tail has started.</param>
internal sealed record TailPositions(IReadOnlyList<LogStream> Streams, int[] Closed, long[] Positions)
{
    public long PositionOf(int stream) => stream < Positions.Length ? Positions[stream] : 0;
}

/// <summary>Gets the new records of a <see cref="MessageTail"/>.</summary>
internal interface ITailObserver
{
    /// <summary>Gets a block before the stream's position moves past it.</summary>
    void Apply(LogStream stream, LogBlock block);

    /// <summary>Gets the same block directly after that. The stream's next read waits for the task.</summary>
    Task ForwardAsync(int stream, LogBlock block);
}
