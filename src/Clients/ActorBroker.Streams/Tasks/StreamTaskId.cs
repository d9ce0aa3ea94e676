namespace ActorBroker.Streams;

/// <summary>Identifies a task: one partition number of one subtopology.</summary>
public readonly record struct StreamTaskId(int Subtopology, int Partition)
{
    /// <summary>Returns the id in Kafka Streams' format, such as <c>0_3</c>.</summary>
    public override string ToString() => $"{Subtopology}_{Partition}";
}
