namespace ActorBroker.Client;

/// <summary>For records without a key: fills one partition of a topic with a batch's worth of bytes before it goes on to another (KIP-794).</summary>
/// <param name="isPreferredLeader">Whether a broker is in the producer's rack; null to treat all leaders alike.</param>
internal sealed class StickyPartitions(int bytesPerTurn, Random random, Func<int, bool>? isPreferredLeader = null)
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
        if (isPreferredLeader is not null
            && topic.Partitions.Where(partition => isPreferredLeader(partition.Leader)).ToList() is { Count: > 0 } preferred)
        {
            preferred.RemoveAll(partition => partition.Partition == previous);
            return preferred.Count == 0 ? previous : preferred[random.Next(preferred.Count)].Partition;
        }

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
