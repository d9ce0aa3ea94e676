using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Coordinators.Tests.Transactions;

public sealed class TransactionEndActorTests : TestKit
{
    private static readonly ProducerIdentity Producer = new(new ProducerId(5), new ProducerEpoch(1));

    private readonly PeerNodes nodes;
    private readonly IActorRef actor;
    private readonly TestProbe owner;

    public TransactionEndActorTests()
        : base(PeerNodes.Patience)
    {
        nodes = new PeerNodes(this);
        actor = Sys.ActorOf(ActorProps.Of(() => new TransactionEndActor(nodes.Peers)));
        owner = CreateTestProbe();
    }

    [Fact]
    public void Each_leader_is_told_of_its_partitions_and_the_owner_of_those_that_know()
    {
        End(owner, 0, 1, 2);

        var first = nodes[PeerNodes.First].ExpectMsg<WriteEnds>();
        var second = nodes[PeerNodes.Second].ExpectMsg<WriteEnds>();
        Answer(PeerNodes.Second, second, EndOutcome.Written);
        Answer(PeerNodes.First, first, EndOutcome.Written, EndOutcome.Written);

        Assert.Equivalent(new TransactionEnd(Producer, true, 4, TransactionVersion.EpochBump, PeerNodes.Partitions(0, 2)), Assert.Single(first.Ends), strict: true);
        Assert.Equal(PeerNodes.Partitions(1), owner.ExpectMsg<MarkerEvent.Written>().Partitions);
        Assert.Equal(PeerNodes.Partitions(0, 2), owner.ExpectMsg<MarkerEvent.Written>().Partitions);
    }

    [Fact]
    public void What_comes_while_a_node_has_not_answered_goes_together()
    {
        End(owner, 0);
        var alone = nodes[PeerNodes.First].ExpectMsg<WriteEnds>();
        End(CreateTestProbe(), 0);
        End(CreateTestProbe(), 2);
        nodes[PeerNodes.First].ExpectNoMsg(TimeSpan.FromMilliseconds(50));

        Answer(PeerNodes.First, alone, EndOutcome.Written);

        Assert.Equal(2, nodes[PeerNodes.First].ExpectMsg<WriteEnds>().Ends.Count);
    }

    [Fact]
    public void What_was_not_written_is_tried_again_at_whoever_leads_then()
    {
        End(owner, 0, 2);
        var request = nodes[PeerNodes.First].ExpectMsg<WriteEnds>();
        nodes.Apply(new PartitionChanged(PeerNodes.Topic, 0, Leader: PeerNodes.Second));

        Answer(PeerNodes.First, request, EndOutcome.NotWritten, EndOutcome.Written);

        Assert.Equal(PeerNodes.Partitions(2), owner.ExpectMsg<MarkerEvent.Written>().Partitions);
        Assert.Equal(PeerNodes.Partitions(0), Assert.Single(nodes[PeerNodes.Second].ExpectMsg<WriteEnds>().Ends).Partitions);
    }

    [Fact]
    public void A_node_that_has_started_anew_is_asked_again_and_its_earlier_answer_does_not_count()
    {
        End(owner, 0);
        var lost = nodes[PeerNodes.First].ExpectMsg<WriteEnds>();

        nodes.Apply(PeerNodes.Registered(PeerNodes.First, 2));

        var again = nodes[PeerNodes.First].ExpectMsg<WriteEnds>();
        Answer(PeerNodes.First, lost, EndOutcome.Written);
        owner.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        Answer(PeerNodes.First, again, EndOutcome.Written);
        owner.ExpectMsg<MarkerEvent.Written>();
    }

    [Fact]
    public void A_newer_producer_or_coordinator_ends_the_attempts()
    {
        End(owner, 0, 1);
        var request = nodes[PeerNodes.First].ExpectMsg<WriteEnds>();
        var other = nodes[PeerNodes.Second].ExpectMsg<WriteEnds>();

        Answer(PeerNodes.First, request, EndOutcome.Fenced);
        owner.ExpectMsg<MarkerEvent.Fenced>();
        Answer(PeerNodes.Second, other, EndOutcome.NotWritten);

        nodes[PeerNodes.Second].ExpectNoMsg(TimeSpan.FromMilliseconds(200));
    }

    [Fact]
    public void With_its_owner_a_transaction_is_forgotten()
    {
        End(owner, 0);
        var request = nodes[PeerNodes.First].ExpectMsg<WriteEnds>();

        Watch(owner.Ref);
        Sys.Stop(owner.Ref);
        ExpectTerminated(owner.Ref);
        Answer(PeerNodes.First, request, EndOutcome.NotWritten);

        nodes[PeerNodes.First].ExpectNoMsg(TimeSpan.FromMilliseconds(200));
    }

    [Fact]
    public void After_a_failure_it_goes_on()
    {
        End(owner, 0);
        nodes[PeerNodes.First].ExpectMsg<WriteEnds>();

        actor.Tell(new EndTransaction(null!, new LeaderEpoch(4), owner), ActorRefs.NoSender);

        Answer(PeerNodes.First, nodes[PeerNodes.First].ExpectMsg<WriteEnds>(), EndOutcome.Written);
        owner.ExpectMsg<MarkerEvent.Written>();
    }

    private void End(TestProbe owner, params int[] partitions) => actor.Tell(
        new EndTransaction(new WriteMarkers("id", Producer, IsCommit: true, PeerNodes.Partitions(partitions), TransactionVersion.EpochBump), new LeaderEpoch(4), owner), owner);

    private void Answer(NodeId node, WriteEnds request, params EndOutcome[] outcomes) => actor.Tell(new EndsWritten(request.Token, outcomes), nodes[node]);
}
