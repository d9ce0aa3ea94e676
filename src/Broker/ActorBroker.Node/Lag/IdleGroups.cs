using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;

namespace ActorBroker.Node.Lag;

/// <summary>Selects the idle groups that are sampled, and lets them take turns. Not thread-safe.</summary>
internal sealed class IdleGroups(CoordinatorDirectory directory)
{
    /// <summary>The history has capacity for about as many series.</summary>
    private const int MaxGroups = 2_000;

    /// <summary>A sampled position needs about 500 bytes.</summary>
    private const int MaxPositions = 20_000;

    /// <summary>A few groups are refreshed in every sample. More are included only if they have waited for several samples.</summary>
    private const int UsualPositionsPerTurn = 100;

    private const int MaxPositionsPerTurn = 500;
    private const int OverdueTurns = 12;

    /// <summary>Reading a share group wakes it.</summary>
    private const int MaxShareGroupsPerTurn = 20;

    private long version = -1;
    private Dictionary<string, Entry> entries = [];
    private long turn = OverdueTurns;

    public bool Contains(string groupId) => entries.ContainsKey(groupId);

    /// <summary>Returns the groups that committed last. Share groups have no commit times, and are limited separately.</summary>
    public static List<RestingGroup> MostRecent(CoordinatorDirectory directory, int maxGroups, int maxPositions)
    {
        PriorityQueue<RestingGroup, long> shares = new(), others = new();
        var positions = 0L;
        foreach (var group in directory.Resting.Cast<RestingGroup>())
        {
            var recent = group.Type == GroupType.Share ? shares : others;
            if (recent.Count == maxGroups && recent.TryPeek(out _, out var oldest) && group.Recency <= oldest)
            {
                continue;
            }

            recent.Enqueue(group, group.Recency);
            positions += group.PositionCount;
            if (recent.Count > maxGroups)
            {
                positions -= recent.Dequeue().PositionCount;
            }
        }

        while (positions > maxPositions && others.Count > 1)
        {
            positions -= others.Dequeue().PositionCount;
        }

        return [.. others.UnorderedItems.Concat(shares.UnorderedItems).Select(static item => item.Element)];
    }

    /// <summary>Returns the groups that have waited longest for a sample. A group with a new commit comes first.</summary>
    public List<RestingGroup> NextTurn()
    {
        if (directory.RestingVersion is var current && current != version)
        {
            version = current;
            entries = MostRecent(directory, MaxGroups, MaxPositions).DistinctBy(static group => group.Id).ToDictionary(
                static group => group.Id,
                group => new Entry(group) { Turn = entries.GetValueOrDefault(group.Id)?.TurnUnless(group.Recency) ?? 0 });
        }

        List<RestingGroup> due = [];
        int positions = 0, shares = 0;
        turn++;
        foreach (var entry in entries.Values.OrderBy(static entry => entry.Turn))
        {
            var isShare = entry.Group.Type == GroupType.Share;
            var maxPositions = turn - entry.Turn >= OverdueTurns ? MaxPositionsPerTurn : UsualPositionsPerTurn;
            if (isShare ? shares < MaxShareGroupsPerTurn : positions < maxPositions)
            {
                shares += isShare ? 1 : 0;
                positions += entry.Group.PositionCount;
                due.Add(entry.Group);
                entry.Turn = turn;
            }
        }

        return due;
    }

    private sealed class Entry(RestingGroup group)
    {
        public RestingGroup Group => group;

        /// <summary>Gets or sets the turn of the last sample; 0 if there was none.</summary>
        public long Turn { get; set; }

        /// <summary>Returns the turn, unless the group has committed since.</summary>
        public long TurnUnless(long committedMs) => group.Recency == committedMs ? Turn : 0;
    }
}
