namespace ActorBroker.Coordination.Assignors;

/// <summary>
/// Subscribers of a topic from the least to the most loaded, while partitions move one by one: those with the fewest take one each in turn, and those with the most give one each in turn.
/// </summary>
internal sealed class LoadOrder
{
    private readonly int[] loads;
    private readonly int[] members;
    private int nextTaker;
    private int takersEnd;
    private int nextGiver;
    private int giversStart;
    private int giversEnd;

    /// <param name="loads">How many partitions each member has. Whoever is given a member counts the partition before it asks for the next one.</param>
    public LoadOrder(int[] subscribers, int[] loads)
    {
        this.loads = loads;
        // Numbers are sorted several times faster than objects with two keys.
        var order = Array.ConvertAll(subscribers, member => ((long)loads[member] << 32) | (uint)member);
        Array.Sort(order);
        members = Array.ConvertAll(order, static key => (int)key);
        giversEnd = giversStart = members.Length;
        nextGiver = giversEnd - 1;
    }

    /// <summary>One of those that have the fewest.</summary>
    public int NextTaker()
    {
        if (nextTaker == takersEnd)
        {
            while (takersEnd < members.Length && loads[members[takersEnd]] == loads[members[0]])
            {
                takersEnd++;
            }

            nextTaker = 0;
        }

        return members[nextTaker++];
    }

    /// <summary>One of those that have the most; null when nobody <paramref name="canGive"/> any more.</summary>
    public int? NextGiver(Func<int, bool> canGive)
    {
        while (giversEnd > 0)
        {
            if (nextGiver < giversStart)
            {
                while (giversStart > 0 && loads[members[giversStart - 1]] == loads[members[giversEnd - 1]])
                {
                    giversStart--;
                }

                nextGiver = giversEnd - 1;
            }

            if (canGive(members[nextGiver]))
            {
                return members[nextGiver--];
            }

            giversEnd--;
            (members[nextGiver], members[giversEnd]) = (members[giversEnd], members[nextGiver]);
            nextGiver--;
            giversStart = Math.Min(giversStart, giversEnd);
        }

        return null;
    }
}
