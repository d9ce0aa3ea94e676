using System.Collections.Concurrent;
using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Coordinators.Tests.Transactions;

public sealed class TransactionServiceActorTests : TestKit
{
    private static readonly ProducerIdentity Producer = new(new ProducerId(5), new ProducerEpoch(1));

    private readonly ConcurrentQueue<TopicPartition> written = new();
    private readonly TaskCompletionSource<ReplicaError> slow = new();
    private readonly IActorRef actor;

    public TransactionServiceActorTests()
        : base(PeerNodes.Patience) =>
        actor = Sys.ActorOf(ActorProps.Of(() => new TransactionServiceActor(Write, new Coordinators(), TimeProvider.System)));

    [Fact]
    public void Each_partition_has_its_own_outcome()
    {
        Ask(0, 1, 2);

        Assert.Equal([EndOutcome.Written, EndOutcome.Fenced, EndOutcome.NotWritten], ExpectMsg<EndsWritten>().Outcomes);
    }

    [Fact]
    public void A_slow_partition_holds_up_nobody_and_is_written_once()
    {
        Ask(0, 9);
        Assert.Equal([EndOutcome.Written, EndOutcome.NotWritten], ExpectMsg<EndsWritten>().Outcomes);
        Ask(9);
        Assert.Equal([EndOutcome.NotWritten], ExpectMsg<EndsWritten>().Outcomes);

        slow.SetResult(ReplicaError.None);
        Ask(9);

        Assert.Equal([EndOutcome.Written], ExpectMsg<EndsWritten>().Outcomes);
        Assert.Equal(PeerNodes.Partitions(0, 9), written);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void What_was_written_does_not_count_for_a_new_topic_of_the_same_name_nor_after_another_node_led(bool isDeleted)
    {
        Ask(9);
        Assert.Equal([EndOutcome.NotWritten], ExpectMsg<EndsWritten>().Outcomes);
        slow.SetResult(ReplicaError.None);

        Sys.EventStream.Publish(new MetadataChanged(ClusterImage.Empty, [isDeleted ? new TopicDeleted(PeerNodes.Topic) : new PartitionChanged(PeerNodes.Topic, 9, Leader: new NodeId(2))]));
        Ask(9);

        Assert.Equal([EndOutcome.Written], ExpectMsg<EndsWritten>().Outcomes);
        Assert.Equal(PeerNodes.Partitions(9, 9), written);
    }

    [Fact]
    public void Coordinators_are_asked_for_others()
    {
        actor.Tell(new AskCoordinator(new RequestToken(1), [new TransactionPartitions("a", Producer, PeerNodes.Partitions(0, 1), false), new TransactionPartitions("b", Producer, PeerNodes.Partitions(2), true)]), TestActor);

        Assert.Equal([CoordinatorError.None, CoordinatorError.None, CoordinatorError.InvalidTransactionState], ExpectMsg<CoordinatorVerdicts>().Verdicts);
    }

    private void Ask(params int[] partitions) =>
        actor.Tell(new WriteEnds(new RequestToken(1), [new TransactionEnd(Producer, true, 3, TransactionVersion.EpochBump, PeerNodes.Partitions(partitions))]), TestActor);

    private Task<ReplicaError> Write(TransactionEnd end, TopicPartition partition)
    {
        written.Enqueue(partition);
        return partition.Partition switch
        {
            0 => Task.FromResult(ReplicaError.None),
            1 => Task.FromResult(ReplicaError.TransactionCoordinatorFenced),
            9 => slow.Task,
            _ => Task.FromResult(ReplicaError.NotLeader),
        };
    }

    private sealed class Coordinators : ITransactionPartitions
    {
        public void Ask(TransactionPartitions request, Action<IReadOnlyList<CoordinatorError>> complete) =>
            complete([.. request.Partitions.Select(_ => request.IsVerifyOnly ? CoordinatorError.InvalidTransactionState : CoordinatorError.None)]);
    }
}
