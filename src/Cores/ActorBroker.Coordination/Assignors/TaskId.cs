namespace ActorBroker.Coordination.Assignors;

/// <summary>A task of a Kafka Streams application: a part of its topology, for one partition of that part's topics.</summary>
public readonly record struct TaskId(string Subtopology, int Partition) : IComparable<TaskId>
{
    public int CompareTo(TaskId other)
    {
        var bySubtopology = string.CompareOrdinal(Subtopology, other.Subtopology);
        return bySubtopology != 0 ? bySubtopology : Partition.CompareTo(other.Partition);
    }

    public override string ToString() => $"{Subtopology}_{Partition}";
}
