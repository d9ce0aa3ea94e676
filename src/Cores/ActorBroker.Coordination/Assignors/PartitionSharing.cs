namespace ActorBroker.Coordination.Assignors;

/// <summary>Gives partitions to several members each, and moves few.</summary>
internal sealed class PartitionSharing
{
    private readonly int[][] previous;
    private readonly int[] previousSharers;
    private readonly int[] sharers;

    public PartitionSharing(NumberedGroup group)
    {
        previous = [.. Enumerable.Range(0, group.Members.Length).Select(member => group.Previous(member).ToArray())];
        Partitions = [.. previous.Select(static _ => new HashSet<int>())];
        previousSharers = new int[group.PartitionCount];
        sharers = new int[group.PartitionCount];
        foreach (var partition in previous.SelectMany(static partitions => partitions))
        {
            previousSharers[partition]++;
        }
    }

    /// <summary>Of each member.</summary>
    public HashSet<int>[] Partitions { get; }

    /// <summary>Gives each of the partitions to as many of the members as all others.</summary>
    /// <param name="partitions">Ascending.</param>
    public void Share(int[] partitions, int[] members)
    {
        if (partitions.Length == 0)
        {
            return;
        }

        var sharersOfEach = (members.Length + partitions.Length - 1) / partitions.Length;
        var shares = Shares((long)sharersOfEach * partitions.Length, members.Length);
        var unfilled = new Queue<(int Member, int Room)>();
        foreach (var (index, member) in members.Index())
        {
            var room = shares[index] - Keep(member, partitions, shares[index], sharersOfEach);
            if (room > 0)
            {
                unfilled.Enqueue((member, room));
            }
        }

        foreach (var partition in partitions)
        {
            Fill(partition, sharersOfEach, unfilled);
        }
    }

    /// <returns>How many each member gets: whole numbers that add up to <paramref name="total"/> and differ by one at most.</returns>
    private static int[] Shares(long total, int members) =>
        [.. Enumerable.Range(0, members).Select(member => (int)(RoundUp(total * (member + 1), members) - RoundUp(total * member, members)))];

    private static long RoundUp(long dividend, int divisor) => (dividend + divisor - 1) / divisor;

    /// <summary>Lets the member keep what it had, first what few others had.</summary>
    /// <returns>How many partitions it keeps.</returns>
    private int Keep(int member, int[] partitions, int share, int sharersOfEach)
    {
        var kept = 0;
        foreach (var partition in Common(previous[member], partitions).OrderBy(partition => previousSharers[partition]))
        {
            if (kept < share && sharers[partition] < sharersOfEach)
            {
                Partitions[member].Add(partition);
                sharers[partition]++;
                kept++;
            }
        }

        return kept;
    }

    /// <summary>Both are ascending; the first may have many that are before or behind all of the second.</summary>
    private static IEnumerable<int> Common(int[] had, int[] partitions)
    {
        var first = Array.BinarySearch(had, partitions[0]);
        return had.Skip(first < 0 ? ~first : first).TakeWhile(partition => partition <= partitions[^1]).Where(partition => Array.BinarySearch(partitions, partition) >= 0);
    }

    /// <summary>Members with room take the partition in turn. When all of them have it already, it keeps fewer members than others have.</summary>
    private void Fill(int partition, int sharersOfEach, Queue<(int Member, int Room)> unfilled)
    {
        for (var candidates = unfilled.Count; candidates > 0 && sharers[partition] < sharersOfEach; candidates--)
        {
            var (member, room) = unfilled.Dequeue();
            if (Partitions[member].Add(partition))
            {
                sharers[partition]++;
                room--;
            }

            if (room > 0)
            {
                unfilled.Enqueue((member, room));
            }
        }
    }
}
