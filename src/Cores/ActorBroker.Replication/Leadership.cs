using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>What a leader knows: the partition as the controller has committed it, how far its own log is, and its followers. <see cref="LeaderCore"/> keeps it true; its parts decide on it.</summary>
internal sealed class Leadership
{
    public NodeId Self { get; private set; }

    public PartitionState State { get; set; } = null!;

    public DurabilityRule Rule { get; set; }

    /// <summary>Of the leader's log.</summary>
    public IEpochHistory Epochs { get; private set; } = null!;

    /// <summary>Where the leader's own records begin.</summary>
    public Offset EpochStart { get; private set; }

    public Offset LogStart { get; set; }

    /// <summary>Gets the first offset that the leader can push.</summary>
    public Offset LocalStart => Offset.Max(LogStart, Epochs.LocalStart);

    public Offset LogEnd { get; set; }

    public Offset Flushed { get; set; }

    public Offset HighWatermark { get; set; }

    /// <inheritdoc cref="BecomeLeader.TombstoneWatermark"/>
    public Offset TombstoneWatermark { get; set; }

    /// <summary>Gets or sets a follower that holds committed records which the leader lacks, and that must lead instead.</summary>
    public ReplicaInfo? Superior { get; set; }

    /// <summary>None while this replica does not lead.</summary>
    public Dictionary<NodeId, FollowerProgress> Followers { get; } = [];

    public bool IsUnderMinIsr => State.Isr.Length < Math.Min(Rule.MinInSyncReplicas, State.Replicas.Length);

    public bool IsAboveMinIsr => State.Isr.Length > Rule.MinInSyncReplicas;

    private BrokerEpoch SelfEpoch { get; set; }

    public void Begin(BecomeLeader start)
    {
        (Self, State, Epochs, Rule) = (start.Self, start.State, start.Epochs, start.Durability);
        SelfEpoch = State.Find(Self)?.BrokerEpoch ?? throw new ArgumentException($"node {Self} has no replica of the partition that it should lead");
        (LogStart, LogEnd, Flushed) = (start.Log.LogStartOffset, start.Log.LogEndOffset, start.Log.FlushedOffset);
        HighWatermark = Offset.Min(start.Log.HighWatermark, LogEnd);
        EpochStart = LogEnd;
        TombstoneWatermark = Offset.Min(start.TombstoneWatermark, LogEnd);
        Superior = null;
        Followers.Clear();
    }

    /// <summary>What the follower does not lose, as far as the rule goes.</summary>
    public Offset HeldBy(FollowerProgress follower) => Rule.AfterFlush ? Offset.Min(follower.Flushed, follower.LogEnd) : follower.LogEnd;

    public StreamKey KeyOf(FollowerProgress follower) =>
        new(State.LeaderEpoch, Self, SelfEpoch, follower.Node, follower.Replica.BrokerEpoch, follower.Session);

    /// <summary>The follower that a message comes from; null when it is not of this leadership, or of an earlier registration of either broker.</summary>
    public FollowerProgress? Find(in StreamKey stream) =>
        Followers.TryGetValue(stream.Follower, out var follower)
        && stream.LeaderEpoch == State.LeaderEpoch
        && stream.Leader == Self
        && stream.LeaderBrokerEpoch == SelfEpoch
        && stream.FollowerBrokerEpoch == follower.Replica.BrokerEpoch ? follower : null;
}
