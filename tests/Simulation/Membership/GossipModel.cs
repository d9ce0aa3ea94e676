namespace Simulation.Membership;

/// <summary>One node's copy of Akka.Cluster's state. Copies merge, and the leader removes downed members once the others agree.</summary>
/// <param name="cluster">Identifies the cluster. Nodes of different clusters ignore each other's gossip.</param>
internal sealed class GossipModel(List<MemberSim> nodes, int cluster)
{
    private readonly Entry?[] entries = new Entry?[nodes.Count];
    private readonly Observation?[] observations = new Observation?[nodes.Count];

    internal enum Status
    {
        Up,
        Down,
        Removed,
    }

    public int Cluster => cluster;

    /// <summary>Gets the members that are up, by ascending address.</summary>
    public List<MemberSim> Members { get; private set; } = [];

    public bool IsAllReachable => !Members.Exists(IsUnreachable);

    public Entry? this[MemberSim node] => entries[node.Index];

    public void Set(MemberSim node, Entry entry)
    {
        if (entries[node.Index] is not { } known || (entry.Age, entry.Status).CompareTo((known.Age, known.Status)) > 0)
        {
            entries[node.Index] = entry;
            Members = nodes.FindAll(one => entries[one.Index]?.Status == Status.Up);
        }
    }

    public void Observe(MemberSim observer, List<int> missedUids)
    {
        if (observations[observer.Index] is not { } known || known.Uid != observer.Uid || !known.MissedUids.SequenceEqual(missedUids))
        {
            observations[observer.Index] = new(observer.World.NextId(), observer.Uid, missedUids);
        }
    }

    public void Merge(GossipModel other)
    {
        foreach (var node in nodes)
        {
            if (other[node] is { } entry)
            {
                Set(node, entry);
            }

            if (other.observations[node.Index] is { } seen && !(observations[node.Index]?.Version >= seen.Version))
            {
                observations[node.Index] = seen;
            }
        }
    }

    /// <summary>A downed observer's opinion no longer counts.</summary>
    public bool IsUnreachable(MemberSim node)
    {
        foreach (var observer in Members)
        {
            if (observations[observer.Index] is { } seen && seen.Uid == this[observer]!.Uid && seen.MissedUids.Contains(this[node]!.Uid))
            {
                return true;
            }
        }

        return false;
    }

    public bool IsEqualTo(GossipModel other) => cluster == other.Cluster && entries.SequenceEqual(other.entries);

    /// <summary>Returns whether a node hosts the singleton. A downed controller node keeps that role until it is removed.</summary>
    public bool IsOldestController(MemberSim node) =>
        node == nodes.Where(one => one.Quorum is not null && this[one]?.Status < Status.Removed).MinBy(one => this[one]!.Age);

    public void ActAsLeader()
    {
        if (Array.Exists(entries, static entry => entry?.Status == Status.Down) && IsAllReachable
            && Members.TrueForAll(member => member.IsRunning && member.Gossip?.IsEqualTo(this) == true))
        {
            nodes.FindAll(node => this[node]?.Status == Status.Down)
                .ForEach(node => Set(node, this[node]! with { Status = Status.Removed }));
        }
    }

    /// <param name="Age">Grows with each join, so the oldest member has the lowest.</param>
    internal sealed record Entry(int Uid, int Age, Status Status);

    private sealed record Observation(int Version, int Uid, List<int> MissedUids);
}
