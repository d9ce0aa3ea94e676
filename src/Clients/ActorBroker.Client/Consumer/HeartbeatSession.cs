using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>The heartbeats of one member of a group whose coordinator assigns, without deciding when to send them.</summary>
internal abstract class HeartbeatSession(ClusterClient cluster, string? groupId, string? instanceId) : GroupSession(cluster, groupId, instanceId)
{
    protected const int LeaveEpoch = -1;
    private const int JoinEpoch = 0;

    /// <summary>The id in every attempt to join, so that a lost response leaves no second member in the group (KIP-1082).</summary>
    private readonly string initialMemberId = Guid.NewGuid().ToString();

    /// <summary>What the next heartbeat says; who is no member joins with it.</summary>
    protected int NextEpoch => Generation == NoGeneration ? JoinEpoch : Generation;

    /// <summary>Joins the group, or stays in it.</summary>
    /// <param name="owned">What the member has at the moment; nothing for who joins.</param>
    public abstract Task<HeartbeatAnswer> HeartbeatAsync(TopicSubscription subscription, IReadOnlyList<TopicIdPartition> owned, CancellationToken cancellation);

    public abstract Task LeaveAsync(CancellationToken cancellation);

    /// <summary>After an error nobody knows what the coordinator has heard: the next heartbeat says all.</summary>
    public abstract void SayAllAgain();

    /// <summary>The next heartbeat joins the group again.</summary>
    public void ForgetEpoch()
    {
        Become(MemberId, NoGeneration);
        SayAllAgain();
    }

    /// <summary>Members choose their id themselves, and keep it.</summary>
    protected string ChooseMemberId() => MemberId.Length > 0 ? MemberId : initialMemberId;
}

/// <param name="Assignment">What the member may have from now on; null for what it was told last.</param>
internal sealed record HeartbeatAnswer(int HeartbeatIntervalMs, IReadOnlyList<TopicIdPartition>? Assignment);
