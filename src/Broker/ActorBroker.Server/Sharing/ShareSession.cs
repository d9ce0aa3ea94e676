using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Server.Fetching;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Sharing;

/// <summary>Who reads: a member of a share group. Nobody checks whether the group's coordinator knows it.</summary>
internal readonly record struct ShareReader(string GroupId, string MemberId);

/// <summary>What a member of a share group reads from this node, over one connection. Its requests come one after the other.</summary>
internal sealed class ShareSession(ShareReader member, ConnectionInfo connection)
{
    private readonly List<TopicIdPartition> partitions = [];
    private volatile ShareSignal? waiting;

    public ShareReader Member => member;

    public ConnectionInfo Connection => connection;

    /// <summary>The epoch that the next request must carry.</summary>
    public int NextEpoch { get; private set; } = 1;

    /// <summary>The partitions, each time from another one on, so that all get their turn.</summary>
    public IReadOnlyList<TopicIdPartition> InTurn
    {
        get
        {
            var first = partitions.Count == 0 ? 0 : NextEpoch % partitions.Count;
            return [.. partitions[first..], .. partitions[..first]];
        }
    }

    /// <summary>The fetch that waits; null when none does.</summary>
    public ShareSignal? Waiting
    {
        set => waiting = value;
    }

    public SharePartitionKey KeyOf(TopicIdPartition partition) => new(member.GroupId, partition);

    public void MoveOn() => NextEpoch = FetchSession.EpochAfter(NextEpoch);

    public void Update(IEnumerable<TopicIdPartition> asked, IEnumerable<TopicIdPartition> forgotten)
    {
        partitions.AddRange(asked.Except(partitions));
        partitions.RemoveAll(forgotten.ToHashSet().Contains);
    }

    /// <summary>Nobody waits for an answer any more.</summary>
    public void Wake() => waiting?.Set();
}
