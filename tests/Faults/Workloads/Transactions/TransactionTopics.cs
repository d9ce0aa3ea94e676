using ActorBroker.Model;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>
/// The topics of one load with transactions. Producers write to the left and the right one; one group transforms what is left into the right one, another one what is right
/// into the left one, so that transactions read from each other. What was transformed twice is done.
/// </summary>
internal sealed class TransactionTopics(int round) : LoadTopics([$"left-{round}", $"right-{round}", $"done-{round}"], PartitionsOfEach)
{
    private const int PartitionsOfEach = 4;
    private const int LastHop = 2;

    public string Left => Names[0];

    public string Right => Names[1];

    /// <summary>A partition for a new record.</summary>
    public int Choose(Random random) => random.Next(2 * PartitionsOfEach);

    /// <summary>A partition for what is made of a record that was transformed <paramref name="hops"/> times before.</summary>
    public int ChooseBehind(TopicPartition source, int hops, Random random)
    {
        var topic = hops + 1 >= LastHop ? 2 : source.Topic == Left ? 1 : 0;
        return (topic * PartitionsOfEach) + random.Next(PartitionsOfEach);
    }
}
