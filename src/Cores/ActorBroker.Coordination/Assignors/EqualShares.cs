namespace ActorBroker.Coordination.Assignors;

/// <summary>
/// The uniform assignment of a group whose members all subscribe to the same topics: nobody has more than one partition more than another, and only partitions
/// that are above somebody's share, or that nobody had, go to another member.
/// </summary>
internal static class EqualShares
{
    /// <returns>The partitions of each member.</returns>
    public static List<int>[] Of(NumberedGroup group)
    {
        var members = group.Members.Length;
        if (members == 0)
        {
            return [];
        }

        var (had, free) = PreviousOwners(group);
        var (share, largerShares) = Math.DivRem(group.PartitionCount, members);
        var kept = new List<int>[members];
        var room = new int[members];
        foreach (var (place, member) in Enumerable.Range(0, members).OrderByDescending(member => group.Members[member].HearsAt).Index())
        {
            // A larger share is for who fills it already, as long as there are others left who can have it instead: the last ones, who hear of it first.
            var hasLargerShare = largerShares > 0 && (had[member].Count > share || members - place <= largerShares);
            var quota = hasLargerShare ? share + 1 : share;
            largerShares -= hasLargerShare ? 1 : 0;
            kept[member] = had[member][..Math.Min(quota, had[member].Count)];
            free.AddRange(had[member].Skip(quota));
            room[member] = quota - kept[member].Count;
        }

        var next = 0;
        for (var member = 0; member < members; member++)
        {
            kept[member].AddRange(free.GetRange(next, room[member]));
            next += room[member];
        }

        return kept;
    }

    /// <returns>What each member had, and what nobody had.</returns>
    private static (List<int>[] Had, List<int> Free) PreviousOwners(NumberedGroup group)
    {
        var isOwned = new bool[group.PartitionCount];
        var had = new List<int>[group.Members.Length];
        for (var member = 0; member < had.Length; member++)
        {
            had[member] = [];
            foreach (var partition in group.Previous(member).Where(partition => !isOwned[partition]))
            {
                isOwned[partition] = true;
                had[member].Add(partition);
            }
        }

        return (had, [.. Enumerable.Range(0, group.PartitionCount).Where(partition => !isOwned[partition])]);
    }
}
