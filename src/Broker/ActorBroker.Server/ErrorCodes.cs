using ActorBroker.Coordination;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Server;

/// <summary>
/// The errors of all layers in Kafka's codes: the only place where the one becomes the other. An error that is not in its table is an UNKNOWN_SERVER_ERROR, and fails the tests.
/// </summary>
internal static class ErrorCodes
{
    public static ErrorCode ToErrorCode(this Verdict verdict) => verdict.Error.ToErrorCode();

    /// <summary>The controller's refusals.</summary>
    public static ErrorCode ToErrorCode(this MetadataError error) => error switch
    {
        MetadataError.None => ErrorCode.None,
        MetadataError.InvalidTopicName => ErrorCode.InvalidTopicException,
        MetadataError.TopicAlreadyExists => ErrorCode.TopicAlreadyExists,
        MetadataError.UnknownTopic => ErrorCode.UnknownTopicOrPartition,
        MetadataError.UnknownTopicId => ErrorCode.UnknownTopicId,
        MetadataError.InvalidPartitions => ErrorCode.InvalidPartitions,
        MetadataError.InvalidReplicationFactor => ErrorCode.InvalidReplicationFactor,
        MetadataError.InvalidReplicaAssignment => ErrorCode.InvalidReplicaAssignment,
        MetadataError.InvalidConfig => ErrorCode.InvalidConfig,
        MetadataError.PolicyViolation => ErrorCode.PolicyViolation,
        MetadataError.InvalidRequest => ErrorCode.InvalidRequest,
        MetadataError.InconsistentClusterId => ErrorCode.InconsistentClusterId,
        MetadataError.DuplicateBrokerRegistration => ErrorCode.DuplicateBrokerRegistration,
        MetadataError.BrokerNotRegistered => ErrorCode.BrokerIdNotRegistered,
        MetadataError.StaleBrokerEpoch => ErrorCode.StaleBrokerEpoch,
        MetadataError.NotController => ErrorCode.NotController,
        MetadataError.FencedLeaderEpoch => ErrorCode.FencedLeaderEpoch,
        MetadataError.InvalidUpdateVersion => ErrorCode.InvalidUpdateVersion,
        MetadataError.IneligibleReplica => ErrorCode.IneligibleReplica,
        MetadataError.NewLeaderElected => ErrorCode.NewLeaderElected,
        MetadataError.UnknownPartition => ErrorCode.UnknownTopicOrPartition,
        MetadataError.NoReassignmentInProgress => ErrorCode.NoReassignmentInProgress,
        MetadataError.ReassignmentInProgress => ErrorCode.ReassignmentInProgress,
        MetadataError.ElectionNotNeeded => ErrorCode.ElectionNotNeeded,
        MetadataError.PreferredLeaderNotAvailable => ErrorCode.PreferredLeaderNotAvailable,
        MetadataError.EligibleLeadersNotAvailable => ErrorCode.EligibleLeadersNotAvailable,
        MetadataError.DuplicateVoter => ErrorCode.DuplicateVoter,
        MetadataError.ControllerNotRegistered => ErrorCode.ControllerIdNotRegistered,
        MetadataError.VoterNotFound => ErrorCode.VoterNotFound,
        MetadataError.VoterNotCaughtUp => ErrorCode.RequestTimedOut,
        MetadataError.ThrottlingQuotaExceeded => ErrorCode.ThrottlingQuotaExceeded,
        MetadataError.DuplicateResource => ErrorCode.DuplicateResource,
        MetadataError.ResourceNotFound => ErrorCode.ResourceNotFound,
        MetadataError.UnacceptableCredential => ErrorCode.UnacceptableCredential,
        MetadataError.UnsupportedMechanism => ErrorCode.UnsupportedSaslMechanism,
        MetadataError.TokenNotFound => ErrorCode.DelegationTokenNotFound,
        MetadataError.TokenExpired => ErrorCode.DelegationTokenExpired,
        MetadataError.TokenOwnerMismatch => ErrorCode.DelegationTokenOwnerMismatch,
        MetadataError.DiskFull => ErrorCode.KafkaStorageError,
        _ => ErrorCode.UnknownServerError,
    };

    /// <summary>Why a replica does not write, read or move.</summary>
    public static ErrorCode ToErrorCode(this ReplicaError error) => error switch
    {
        ReplicaError.None => ErrorCode.None,
        ReplicaError.NotLeader => ErrorCode.NotLeaderOrFollower,
        ReplicaError.NoReplica => ErrorCode.ReplicaNotAvailable,
        ReplicaError.Offline or ReplicaError.DiskFull or ReplicaError.Unreadable => ErrorCode.KafkaStorageError,
        ReplicaError.NotEnoughReplicas => ErrorCode.NotEnoughReplicas,
        ReplicaError.NotEnoughReplicasAfterAppend => ErrorCode.NotEnoughReplicasAfterAppend,
        ReplicaError.OutOfOrderSequence => ErrorCode.OutOfOrderSequenceNumber,
        ReplicaError.InvalidProducerEpoch => ErrorCode.InvalidProducerEpoch,
        ReplicaError.InvalidTransactionState => ErrorCode.InvalidTxnState,
        ReplicaError.TransactionCoordinatorFenced => ErrorCode.TransactionCoordinatorFenced,
        ReplicaError.TooLargeForSegment => ErrorCode.RecordListTooLarge,
        ReplicaError.InvalidBatches => ErrorCode.CorruptMessage,
        ReplicaError.OffsetOutOfRange => ErrorCode.OffsetOutOfRange,
        ReplicaError.NotDeletable or ReplicaError.ReadOnlyMirror or ReplicaError.StorageLimit => ErrorCode.PolicyViolation,
        ReplicaError.UnknownLogDirectory => ErrorCode.LogDirNotFound,
        ReplicaError.CordonedLogDirectory => ErrorCode.InvalidReplicaAssignment,
        _ => ErrorCode.UnknownServerError,
    };

    /// <summary>The coordinators' errors, which have Kafka's names.</summary>
    public static ErrorCode ToErrorCode(this CoordinatorError error) => error switch
    {
        CoordinatorError.None => ErrorCode.None,
        CoordinatorError.CoordinatorNotAvailable => ErrorCode.CoordinatorNotAvailable,
        CoordinatorError.NotCoordinator => ErrorCode.NotCoordinator,
        CoordinatorError.CoordinatorLoadInProgress => ErrorCode.CoordinatorLoadInProgress,
        CoordinatorError.IllegalGeneration => ErrorCode.IllegalGeneration,
        CoordinatorError.InconsistentGroupProtocol => ErrorCode.InconsistentGroupProtocol,
        CoordinatorError.InvalidGroupId => ErrorCode.InvalidGroupId,
        CoordinatorError.UnknownMemberId => ErrorCode.UnknownMemberId,
        CoordinatorError.InvalidSessionTimeout => ErrorCode.InvalidSessionTimeout,
        CoordinatorError.RebalanceInProgress => ErrorCode.RebalanceInProgress,
        CoordinatorError.MemberIdRequired => ErrorCode.MemberIdRequired,
        CoordinatorError.GroupMaxSizeReached => ErrorCode.GroupMaxSizeReached,
        CoordinatorError.PolicyViolation => ErrorCode.PolicyViolation,
        CoordinatorError.FencedInstanceId => ErrorCode.FencedInstanceId,
        CoordinatorError.FencedMemberEpoch => ErrorCode.FencedMemberEpoch,
        CoordinatorError.StaleMemberEpoch => ErrorCode.StaleMemberEpoch,
        CoordinatorError.UnreleasedInstanceId => ErrorCode.UnreleasedInstanceId,
        CoordinatorError.UnsupportedAssignor => ErrorCode.UnsupportedAssignor,
        CoordinatorError.InvalidRegularExpression => ErrorCode.InvalidRegularExpression,
        CoordinatorError.UnsupportedVersion => ErrorCode.UnsupportedVersion,
        CoordinatorError.NonEmptyGroup => ErrorCode.NonEmptyGroup,
        CoordinatorError.GroupIdNotFound => ErrorCode.GroupIdNotFound,
        CoordinatorError.GroupSubscribedToTopic => ErrorCode.GroupSubscribedToTopic,
        CoordinatorError.OffsetMetadataTooLarge => ErrorCode.OffsetMetadataTooLarge,
        CoordinatorError.InvalidCommitOffsetSize => ErrorCode.InvalidCommitOffsetSize,
        CoordinatorError.UnstableOffset => ErrorCode.UnstableOffsetCommit,
        CoordinatorError.ConcurrentTransactions => ErrorCode.ConcurrentTransactions,
        CoordinatorError.ProducerFenced => ErrorCode.ProducerFenced,
        CoordinatorError.InvalidProducerIdMapping => ErrorCode.InvalidProducerIdMapping,
        CoordinatorError.InvalidTransactionState => ErrorCode.InvalidTxnState,
        CoordinatorError.InvalidTransactionTimeout => ErrorCode.InvalidTransactionTimeout,
        CoordinatorError.TransactionalIdNotFound => ErrorCode.TransactionalIdNotFound,
        CoordinatorError.FencedLeaderEpoch => ErrorCode.FencedLeaderEpoch,
        CoordinatorError.FencedStateEpoch => ErrorCode.FencedStateEpoch,
        CoordinatorError.UnknownTopicOrPartition => ErrorCode.UnknownTopicOrPartition,
        CoordinatorError.InvalidRequest => ErrorCode.InvalidRequest,
        CoordinatorError.StreamsInvalidTopology => ErrorCode.StreamsInvalidTopology,
        CoordinatorError.UnknownServerError => ErrorCode.UnknownServerError,
        _ => ErrorCode.UnknownServerError,
    };

    /// <summary>The same for a client of which it is known whether it has heard of PRODUCER_FENCED; before, that was an INVALID_PRODUCER_EPOCH.</summary>
    public static ErrorCode ToErrorCode(this CoordinatorError error, bool knowsFencing) =>
        error == CoordinatorError.ProducerFenced && !knowsFencing ? ErrorCode.InvalidProducerEpoch : error.ToErrorCode();

    /// <summary>Why a member of a share group gets nothing, or is not believed.</summary>
    public static ErrorCode ToErrorCode(this ShareError error) => error switch
    {
        ShareError.None => ErrorCode.None,
        ShareError.NotLeader => ErrorCode.NotLeaderOrFollower,
        ShareError.CoordinatorNotAvailable => ErrorCode.CoordinatorNotAvailable,
        ShareError.GroupIdNotFound => ErrorCode.GroupIdNotFound,
        ShareError.UnknownTopicOrPartition => ErrorCode.UnknownTopicOrPartition,
        ShareError.InvalidRecordState => ErrorCode.InvalidRecordState,
        ShareError.InvalidRequest => ErrorCode.InvalidRequest,
        ShareError.Unreadable => ErrorCode.KafkaStorageError,
        ShareError.UnknownServerError => ErrorCode.UnknownServerError,
        _ => ErrorCode.UnknownServerError,
    };

    /// <summary>What is wrong with a producer's records.</summary>
    public static ErrorCode ToErrorCode(this AppendError error) => error switch
    {
        AppendError.None => ErrorCode.None,
        AppendError.CorruptMessage => ErrorCode.CorruptMessage,
        AppendError.InvalidRecord => ErrorCode.InvalidRecord,
        AppendError.InvalidTimestamp => ErrorCode.InvalidTimestamp,
        AppendError.MessageTooLarge => ErrorCode.MessageTooLarge,
        AppendError.RecordListTooLarge => ErrorCode.RecordListTooLarge,
        AppendError.UnsupportedCompressionType => ErrorCode.UnsupportedCompressionType,
        AppendError.UnsupportedForMessageFormat => ErrorCode.UnsupportedForMessageFormat,
        _ => ErrorCode.UnknownServerError,
    };

    /// <summary>Why stored records cannot be converted for an old client.</summary>
    public static ErrorCode ToErrorCode(this RecordsProblem problem) => problem switch
    {
        RecordsProblem.None => ErrorCode.None,
        RecordsProblem.UnsupportedCompression => ErrorCode.UnsupportedCompressionType,
        RecordsProblem.Malformed or RecordsProblem.ChecksumMismatch or RecordsProblem.CorruptCompression or RecordsProblem.TooLarge or RecordsProblem.NestedCompression => ErrorCode.CorruptMessage,
        _ => ErrorCode.UnknownServerError,
    };
}
