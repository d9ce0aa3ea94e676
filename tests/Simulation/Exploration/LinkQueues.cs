namespace Simulation.Exploration;

/// <summary>Numbers the distinct sequences of messages that can be in flight on a link.</summary>
internal sealed class LinkQueues
{
    public const int Empty = 0;

    private readonly List<Sequence> queues = [new([])];

    public int[] this[int queue] => queues[queue].Messages;

    public int Append(int queue, int message)
    {
        var known = queues[queue].Appended;
        if (known.TryAdd(message, queues.Count))
        {
            queues.Add(new Sequence([.. this[queue], message]));
        }

        return known[message];
    }

    public int RemoveAt(int queue, int place) => queues[queue].Removed[place] ??= Without(this[queue], place);

    private int Without(int[] messages, int place) => messages.Where((_, at) => at != place).Aggregate(Empty, Append);

    private sealed record Sequence(int[] Messages)
    {
        public Dictionary<int, int> Appended { get; } = [];

        public int?[] Removed { get; } = new int?[Messages.Length];
    }
}
