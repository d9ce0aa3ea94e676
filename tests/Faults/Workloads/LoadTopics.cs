using ActorBroker.Model;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>The topics of one load, whose partitions are numbered throughout.</summary>
/// <param name="partitions">How many each has.</param>
internal class LoadTopics(string[] names, int partitions)
{
    public IReadOnlyList<string> Names => names;

    /// <summary>How many partitions each topic has.</summary>
    public int Partitions => partitions;

    /// <summary>How many partitions there are.</summary>
    public int Count => names.Length * partitions;

    /// <summary>All partitions, each at its number.</summary>
    public IReadOnlyList<TopicPartition> All => [.. Enumerable.Range(0, Count).Select(number => this[number])];

    /// <summary>A partition by its number in the history.</summary>
    public TopicPartition this[int number] => new(names[number / partitions], number % partitions);

    public int NumberOf(TopicPartition partition) => (Array.IndexOf(names, partition.Topic) * partitions) + partition.Partition;
}
