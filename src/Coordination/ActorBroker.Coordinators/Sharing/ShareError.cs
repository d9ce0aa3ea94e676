using ActorBroker.Coordination;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Why a partition gives a share group nothing, or does not take what a member says.</summary>
public enum ShareError
{
    None,

    /// <summary>This node does not lead the partition, or not any more.</summary>
    NotLeader,

    /// <summary>The state cannot be read or written now; try again.</summary>
    CoordinatorNotAvailable,

    /// <summary>The group has no state for the partition: it was deleted.</summary>
    GroupIdNotFound,

    UnknownTopicOrPartition,

    /// <summary>The member does not have one of the records that it speaks of.</summary>
    InvalidRecordState,

    InvalidRequest,

    /// <summary>The partition's log cannot be read.</summary>
    Unreadable,

    UnknownServerError,
}

internal static class ShareErrors
{
    /// <summary>What an answer of the state's coordinator means for the partition.</summary>
    /// <param name="isReading">Whether the state was asked for, and not written.</param>
    public static ShareError ToShareError(this CoordinatorError error, bool isReading) => error switch
    {
        CoordinatorError.None => ShareError.None,
        CoordinatorError.CoordinatorNotAvailable or CoordinatorError.NotCoordinator or CoordinatorError.CoordinatorLoadInProgress => ShareError.CoordinatorNotAvailable,
        CoordinatorError.FencedLeaderEpoch or CoordinatorError.FencedStateEpoch => ShareError.NotLeader,
        CoordinatorError.InvalidRequest when !isReading => ShareError.GroupIdNotFound,
        CoordinatorError.UnknownTopicOrPartition => ShareError.UnknownTopicOrPartition,
        _ => ShareError.UnknownServerError,
    };
}
