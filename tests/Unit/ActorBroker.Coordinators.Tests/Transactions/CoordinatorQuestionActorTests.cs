using ActorBroker.Coordination;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Engine;
using ActorBroker.Model;
using Akka.Actor;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Coordinators.Tests.Transactions;

public sealed class CoordinatorQuestionActorTests() : TestKit(PeerNodes.Patience)
{
    private static readonly ProducerIdentity Producer = new(new ProducerId(5), new ProducerEpoch(1));

    [Fact]
    public async Task Questions_that_go_together_get_their_own_answers()
    {
        var nodes = new PeerNodes(this);
        var actor = Start(nodes);
        var first = Ask(actor, "a", 0);
        var alone = nodes[PeerNodes.First].ExpectMsg<AskCoordinator>();
        for (var i = 1; i < CoordinatorQuestionActor.RequestsAtOnce; i++)
        {
            _ = Ask(actor, "waits", 0);
            nodes[PeerNodes.First].ExpectMsg<AskCoordinator>();
        }

        var second = Ask(actor, "b", 0, 1);
        var third = Ask(actor, "c", 2);

        actor.Tell(new CoordinatorVerdicts(alone.Token, [CoordinatorError.None]));
        var together = nodes[PeerNodes.First].ExpectMsg<AskCoordinator>();
        actor.Tell(new CoordinatorVerdicts(together.Token, [CoordinatorError.None, CoordinatorError.InvalidTransactionState, CoordinatorError.ProducerFenced]));

        Assert.Equal(["b", "c"], together.Requests.Select(request => request.TransactionalId));
        Assert.Equal([CoordinatorError.None], await first);
        Assert.Equal([CoordinatorError.None, CoordinatorError.InvalidTransactionState], await second);
        Assert.Equal([CoordinatorError.ProducerFenced], await third);
    }

    [Fact]
    public async Task Who_gets_no_answer_in_time_is_told_so()
    {
        var nodes = new PeerNodes(this, TimeSpan.FromMilliseconds(100));

        Assert.Equal([CoordinatorError.CoordinatorNotAvailable, CoordinatorError.CoordinatorNotAvailable], await Ask(Start(nodes), "a", 0, 1));
    }

    [Fact]
    public async Task Who_waits_when_the_node_stops_is_told_so()
    {
        var nodes = new PeerNodes(this);
        var actor = Start(nodes);
        var asked = Ask(actor, "a", 0);
        nodes[PeerNodes.First].ExpectMsg<AskCoordinator>();
        var waiting = Ask(actor, "b", 0);

        actor.Tell(PoisonPill.Instance);

        Assert.Equal([CoordinatorError.CoordinatorNotAvailable, CoordinatorError.CoordinatorNotAvailable], (await Task.WhenAll(asked, waiting)).SelectMany(verdicts => verdicts));
    }

    private IActorRef Start(PeerNodes nodes) => Sys.ActorOf(ActorProps.Of(() => new CoordinatorQuestionActor(nodes.Peers)));

    private static Task<IReadOnlyList<CoordinatorError>> Ask(IActorRef actor, string id, params int[] partitions)
    {
        var answer = new TaskCompletionSource<IReadOnlyList<CoordinatorError>>(TaskCreationOptions.RunContinuationsAsynchronously);
        actor.Tell(new CoordinatorQuestion(PeerNodes.First, new TransactionPartitions(id, Producer, PeerNodes.Partitions(partitions), false), answer.SetResult));
        return answer.Task.WaitAsync(Eventually.Deadline);
    }
}
