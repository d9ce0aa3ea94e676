using System.Reflection;
using ActorBroker.Coordination;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Server.Tests;

public sealed class ErrorCodesTests
{
    /// <summary>The layers whose errors reach clients.</summary>
    public static TheoryData<Type> Layers => [typeof(MetadataError), typeof(ReplicaError), typeof(CoordinatorError), typeof(ShareError), typeof(AppendError), typeof(RecordsProblem)];

    public static TheoryData<CoordinatorError> CoordinatorErrors => new(Enum.GetValues<CoordinatorError>());

    [Theory]
    [MemberData(nameof(Layers))]
    public void Every_error_of_a_layer_has_a_code(Type layer)
    {
        var table = typeof(ErrorCodes).GetMethod(nameof(ErrorCodes.ToErrorCode), BindingFlags.Static | BindingFlags.Public, [layer])!;

        foreach (var error in Enum.GetValues(layer))
        {
            var code = (ErrorCode)table.Invoke(null, [error])!;

            Assert.True(code != ErrorCode.UnknownServerError || error is CoordinatorError.UnknownServerError or ShareError.UnknownServerError, $"{layer.Name}.{error} has no code");
            Assert.Equal(error.ToString() == "None", code == ErrorCode.None);
        }
    }

    [Fact]
    public void The_controllers_refusals_have_codes_of_their_own()
    {
        var codes = Enum.GetValues<MetadataError>().GroupBy(error => error.ToErrorCode());

        Assert.Equal([MetadataError.UnknownTopic, MetadataError.UnknownPartition], codes.Where(group => group.Count() > 1).SelectMany(group => group));
    }

    [Theory]
    [MemberData(nameof(CoordinatorErrors))]
    public void Every_error_of_the_coordinators_is_Kafkas_of_the_same_name(CoordinatorError error) =>
        Assert.Equal(Enum.Parse<ErrorCode>(KafkasName(error)), error.ToErrorCode());

    /// <summary>Kafka shortens one, and says of another what makes it so.</summary>
    private static string KafkasName(CoordinatorError error) => error switch
    {
        CoordinatorError.InvalidTransactionState => nameof(ErrorCode.InvalidTxnState),
        CoordinatorError.UnstableOffset => nameof(ErrorCode.UnstableOffsetCommit),
        _ => error.ToString(),
    };

    [Fact]
    public void A_client_that_has_not_heard_of_fencing_is_told_of_its_epoch() =>
        Assert.Equal((ErrorCode.InvalidProducerEpoch, ErrorCode.ProducerFenced), (CoordinatorError.ProducerFenced.ToErrorCode(knowsFencing: false), CoordinatorError.ProducerFenced.ToErrorCode(knowsFencing: true)));

    [Theory]
    [InlineData(MetadataError.InvalidTopicName, 17)]
    [InlineData(MetadataError.UnknownTopic, 3)]
    [InlineData(MetadataError.UnknownPartition, 3)]
    [InlineData(MetadataError.NotController, 41)]
    [InlineData(MetadataError.NoReassignmentInProgress, 85)]
    [InlineData(MetadataError.FencedLeaderEpoch, 74)]
    [InlineData(MetadataError.StaleBrokerEpoch, 77)]
    [InlineData(MetadataError.PreferredLeaderNotAvailable, 80)]
    [InlineData(MetadataError.EligibleLeadersNotAvailable, 83)]
    [InlineData(MetadataError.ElectionNotNeeded, 84)]
    [InlineData(MetadataError.InvalidUpdateVersion, 95)]
    [InlineData(MetadataError.UnknownTopicId, 100)]
    [InlineData(MetadataError.DuplicateBrokerRegistration, 101)]
    [InlineData(MetadataError.BrokerNotRegistered, 102)]
    [InlineData(MetadataError.InconsistentClusterId, 104)]
    [InlineData(MetadataError.IneligibleReplica, 107)]
    [InlineData(MetadataError.NewLeaderElected, 108)]
    public void A_refusal_of_the_controller_has_Kafkas_code(MetadataError error, int code) => Assert.Equal(code, (int)error.ToErrorCode());

    [Theory]
    [InlineData(ReplicaError.OffsetOutOfRange, 1)]
    [InlineData(ReplicaError.InvalidBatches, 2)]
    [InlineData(ReplicaError.NotLeader, 6)]
    [InlineData(ReplicaError.NoReplica, 9)]
    [InlineData(ReplicaError.TooLargeForSegment, 18)]
    [InlineData(ReplicaError.NotEnoughReplicas, 19)]
    [InlineData(ReplicaError.NotEnoughReplicasAfterAppend, 20)]
    [InlineData(ReplicaError.NotDeletable, 44)]
    [InlineData(ReplicaError.ReadOnlyMirror, 44)]
    [InlineData(ReplicaError.OutOfOrderSequence, 45)]
    [InlineData(ReplicaError.InvalidProducerEpoch, 47)]
    [InlineData(ReplicaError.InvalidTransactionState, 48)]
    [InlineData(ReplicaError.TransactionCoordinatorFenced, 52)]
    [InlineData(ReplicaError.Offline, 56)]
    [InlineData(ReplicaError.DiskFull, 56)]
    [InlineData(ReplicaError.Unreadable, 56)]
    [InlineData(ReplicaError.UnknownLogDirectory, 57)]
    public void An_error_of_a_replica_has_Kafkas_code(ReplicaError error, int code) => Assert.Equal(code, (int)error.ToErrorCode());

    [Theory]
    [InlineData(CoordinatorError.None, 0)]
    [InlineData(CoordinatorError.CoordinatorLoadInProgress, 14)]
    [InlineData(CoordinatorError.CoordinatorNotAvailable, 15)]
    [InlineData(CoordinatorError.NotCoordinator, 16)]
    [InlineData(CoordinatorError.RebalanceInProgress, 27)]
    [InlineData(CoordinatorError.MemberIdRequired, 79)]
    [InlineData(CoordinatorError.FencedInstanceId, 82)]
    [InlineData(CoordinatorError.UnknownServerError, -1)]
    public void An_error_of_a_coordinator_has_Kafkas_code(CoordinatorError error, int code) => Assert.Equal(code, (int)error.ToErrorCode());
}
