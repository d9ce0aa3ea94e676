namespace ActorBroker.Client;

/// <summary>For records without a key: fills one partition of a topic with a batch's worth of bytes before it goes on to another (KIP-794).</summary>
internal sealed class StickyPartitions(int bytesPerTurn, Random random)
{
    private readonly Dictionary<string, Turn> turns = [];
    private readonly Lock gate = new();

    public int Next(TopicDescription topic, int recordBytes)
    {
        lock (gate)
        {
            if (!turns.TryGetValue(topic.Name, out var turn) || turn.Partition >= topic.Partitions.Count || turn.Bytes >= bytesPerTurn)
            {
                turns[topic.Name] = turn = new Turn { Partition = Choose(topic, turn?.Partition ?? -1) };
            }

            turn.Bytes += recordBytes;
            return turn.Partition;
        }
    }

    /// <summary>Any partition that has a leader, another one than before where possible.</summary>
    private int Choose(TopicDescription topic, int previous)
    {
        var count = topic.Partitions.Count;
        var start = random.Next(count);
        var fallback = start;
        for (var i = 0; i < count; i++)
        {
            var candidate = (start + i) % count;
            if (topic.Partitions[candidate].Leader >= 0)
            {
                if (candidate != previous)
                {
                    return candidate;
                }

                fallback = candidate;
            }
        }

        return fallback;
    }

    private sealed class Turn
    {
        public int Partition { get; init; }

        public long Bytes { get; set; }
    }
}
