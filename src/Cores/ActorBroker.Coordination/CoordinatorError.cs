namespace ActorBroker.Coordination;

/// <summary>What can be wrong with a request to a coordinator; mapped to Kafka's error codes at the edge.</summary>
public enum CoordinatorError
{
    None,

    /// <summary>What is asked for is going away, or its records cannot be written now; ask for the coordinator again.</summary>
    CoordinatorNotAvailable,

    /// <summary>This node is not the coordinator, or not any more.</summary>
    NotCoordinator,

    /// <summary>The partition of the internal topic is still being read.</summary>
    CoordinatorLoadInProgress,

    IllegalGeneration,
    InconsistentGroupProtocol,
    InvalidGroupId,
    UnknownMemberId,
    InvalidSessionTimeout,
    RebalanceInProgress,

    /// <summary>Join again with the member id in the reply (KIP-394).</summary>
    MemberIdRequired,

    GroupMaxSizeReached,

    /// <summary>Another member took this member's static identity (KIP-345).</summary>
    FencedInstanceId,

    /// <summary>The member's epoch is not the one that the coordinator knows: join again (KIP-848).</summary>
    FencedMemberEpoch,

    /// <summary>The request was made in another epoch of the member (KIP-848).</summary>
    StaleMemberEpoch,

    /// <summary>The static identity belongs to a member that has not left (KIP-848).</summary>
    UnreleasedInstanceId,

    /// <summary>The coordinator has no assignor of this name.</summary>
    UnsupportedAssignor,

    InvalidRegularExpression,

    /// <summary>The client's version of the request cannot say what the group has to know, or the cluster is at a level at which there is no such request.</summary>
    UnsupportedVersion,

    NonEmptyGroup,
    GroupIdNotFound,
    GroupSubscribedToTopic,
    OffsetMetadataTooLarge,

    /// <summary>A transaction that has not ended may change the offset.</summary>
    UnstableOffset,

    InvalidCommitOffsetSize,

    /// <summary>Another change of the same transactional id is not done yet; come again.</summary>
    ConcurrentTransactions,

    /// <summary>A newer producer has the transactional id.</summary>
    ProducerFenced,

    /// <summary>The transactional id does not belong to this producer id.</summary>
    InvalidProducerIdMapping,

    /// <summary>The transaction is not in a state in which it could end like that.</summary>
    InvalidTransactionState,

    InvalidTransactionTimeout,
    TransactionalIdNotFound,

    /// <summary>The partition has a newer leader than the one that asks.</summary>
    FencedLeaderEpoch,

    /// <summary>The share group has begun anew with the partition since.</summary>
    FencedStateEpoch,

    UnknownTopicOrPartition,
    InvalidRequest,

    /// <summary>An application of Kafka Streams has a topology that cannot be run (KIP-1071).</summary>
    StreamsInvalidTopology,

    UnknownServerError,

    /// <summary>The node's memory budget, or the user's quota, has no room for a new id.</summary>
    PolicyViolation,
}
