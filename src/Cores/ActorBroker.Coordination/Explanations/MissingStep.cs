namespace ActorBroker.Coordination.Explanations;

/// <summary>What a member has to do before a rebalance can end.</summary>
public enum MissingStep
{
    None,

    /// <summary>To join again.</summary>
    Join,

    /// <summary>To share out the partitions, as the leader of a classic group.</summary>
    Assign,

    /// <summary>To ask for its assignment.</summary>
    Sync,

    /// <summary>To give up partitions.</summary>
    GiveUp,

    /// <summary>To be heard of, so that it can be told its assignment.</summary>
    Heartbeat,
}
