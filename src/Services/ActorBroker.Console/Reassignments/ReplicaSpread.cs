using ActorBroker.Model;

namespace ActorBroker.WebConsole.Reassignments;

/// <summary>A partition that is to be placed.</summary>
/// <param name="Replicas">The brokers that have it, the preferred leader first.</param>
/// <param name="Bytes">Of one replica.</param>
internal sealed record PlacedPartition(TopicPartition Partition, IReadOnlyList<int> Replicas, long Bytes);

/// <summary>
/// Spreads partitions over brokers so that all have as many replicas and preferred leaders as the others, one more or less, and moves as few as possible for it. Replicas of a partition go to
/// different racks where there are enough.
/// </summary>
internal sealed class ReplicaSpread
{
    /// <summary>How often preferred leaders are looked through: each time there is less to do.</summary>
    private const int MaxRounds = 10;

    private readonly Dictionary<int, string?> racks;
    private readonly Dictionary<int, int> replicas;

    /// <param name="brokers">Those that are to have the partitions.</param>
    public ReplicaSpread(IEnumerable<(int Id, string? Rack)> brokers)
    {
        racks = brokers.ToDictionary(static one => one.Id, static one => one.Rack);
        replicas = racks.Keys.ToDictionary(static id => id, static _ => 0);
    }

    /// <returns>The brokers of each partition, in the order of the partitions.</returns>
    /// <exception cref="ArgumentException">A partition has more replicas than there are brokers.</exception>
    public IReadOnlyList<IReadOnlyList<int>> Place(IReadOnlyList<PlacedPartition> partitions)
    {
        if (partitions.FirstOrDefault(one => one.Replicas.Count > racks.Count) is { } large)
        {
            throw new ArgumentException($"{large.Partition} has {large.Replicas.Count} replicas, more than the number of selected brokers ({racks.Count}).");
        }

        var placed = partitions.Select(one => one.Replicas.Where(racks.ContainsKey).ToList()).ToList();
        foreach (var broker in placed.SelectMany(static one => one))
        {
            replicas[broker]++;
        }

        for (var i = 0; i < placed.Count; i++)
        {
            while (placed[i].Count < partitions[i].Replicas.Count)
            {
                var added = Best(placed[i], replicas.Keys);
                placed[i].Add(added);
                replicas[added]++;
            }
        }

        // The smallest first: they cost least to move.
        foreach (var i in Enumerable.Range(0, placed.Count).OrderBy(i => partitions[i].Bytes))
        {
            Level(placed[i]);
        }

        Lead(placed);
        return placed;
    }

    /// <summary>Moves replicas of a partition from brokers that have too many.</summary>
    private void Level(List<int> placed)
    {
        for (var i = 0; i < placed.Count; i++)
        {
            var from = placed[i];
            var others = placed.Where(one => one != from).ToList();
            var free = replicas.Keys.Where(one => replicas[one] < replicas[from] - 1 && !placed.Contains(one) && Crowd(others, one) <= Crowd(others, from)).ToList();
            if (free.Count > 0)
            {
                var to = Best(others, free);
                placed[i] = to;
                replicas[from]--;
                replicas[to]++;
            }
        }
    }

    /// <summary>Puts other brokers first in partitions whose first one has more of them than another has, until that changes nothing.</summary>
    private void Lead(List<List<int>> placed)
    {
        var leaders = replicas.Keys.ToDictionary(static id => id, id => placed.Count(one => one[0] == id));
        for (var (round, changed) = (0, true); changed && round < MaxRounds; round++)
        {
            changed = false;
            foreach (var one in placed)
            {
                var (first, least) = (one[0], one.MinBy(id => leaders[id]));
                if (leaders[first] > leaders[least] + 1)
                {
                    one.Remove(least);
                    one.Insert(0, least);
                    leaders[first]--;
                    leaders[least]++;
                    changed = true;
                }
            }
        }
    }

    private int Best(List<int> placed, IEnumerable<int> candidates) =>
        candidates.Where(one => !placed.Contains(one)).OrderBy(one => Crowd(placed, one)).ThenBy(one => replicas[one]).ThenBy(static one => one).First();

    /// <summary>How many of the others are in the broker's rack.</summary>
    private int Crowd(List<int> others, int broker) => racks[broker] is { } rack ? others.Count(one => racks[one] == rack) : 0;
}
