namespace ActorBroker.Coordination.Groups;

/// <summary>What clients are told when records of a group could not be written.</summary>
internal static class GroupWriteErrors
{
    /// <summary>What members are told when the group's own record could not be written.</summary>
    public static CoordinatorError ForMembers(this WriteOutcome outcome) => outcome switch
    {
        WriteOutcome.Written => CoordinatorError.None,
        WriteOutcome.Unavailable or WriteOutcome.Undecided => CoordinatorError.CoordinatorNotAvailable,
        WriteOutcome.NotLeader => CoordinatorError.NotCoordinator,
        WriteOutcome.TimedOut => CoordinatorError.RebalanceInProgress,
        _ => CoordinatorError.UnknownServerError,
    };

    /// <summary>What a client is told when it left, but the log may not show it.</summary>
    public static CoordinatorError ForDepartures(this WriteOutcome outcome) => outcome switch
    {
        WriteOutcome.Written => CoordinatorError.None,
        WriteOutcome.NotLeader => CoordinatorError.NotCoordinator,
        _ => CoordinatorError.CoordinatorNotAvailable,
    };

    /// <summary>What a client is told when its offsets could not be written.</summary>
    public static CoordinatorError ForOffsets(this WriteOutcome outcome) => outcome switch
    {
        WriteOutcome.Written => CoordinatorError.None,
        WriteOutcome.Unavailable or WriteOutcome.Undecided or WriteOutcome.TimedOut => CoordinatorError.CoordinatorNotAvailable,
        WriteOutcome.NotLeader => CoordinatorError.NotCoordinator,
        WriteOutcome.TooLarge => CoordinatorError.InvalidCommitOffsetSize,
        WriteOutcome.Fenced => CoordinatorError.ProducerFenced,
        _ => CoordinatorError.UnknownServerError,
    };
}
