namespace ActorBroker.Coordination;

/// <summary>How a write of a coordinator's records ended.</summary>
public enum WriteOutcome
{
    /// <summary>Committed: every in-sync replica has it.</summary>
    Written,

    /// <summary>The partition has no usable log at the moment (unknown, or too few replicas in sync).</summary>
    Unavailable,

    /// <summary>In the log, but since then too few replicas are in sync; it may still be committed.</summary>
    Undecided,

    /// <summary>This node does not lead the partition any more, or its log directory failed.</summary>
    NotLeader,

    /// <summary>Not committed in time; it may still be later.</summary>
    TimedOut,

    /// <summary>Larger than the log accepts.</summary>
    TooLarge,

    /// <summary>The producer in whose name it was written has a newer epoch, or its transaction has ended.</summary>
    Fenced,

    Failed,
}

public static class WriteOutcomes
{
    /// <summary>The records may be in the log all the same: what a core knows is no longer what its successor will know.</summary>
    public static bool IsInDoubt(this WriteOutcome outcome) => outcome is WriteOutcome.Undecided or WriteOutcome.NotLeader or WriteOutcome.TimedOut;
}
