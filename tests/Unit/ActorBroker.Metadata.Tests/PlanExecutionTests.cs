using ActorBroker.Metadata.Balancing;
using ActorBroker.Metadata.ContinuousBalancing;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests;

public sealed class PlanExecutionTests
{
    // Simulation seed 3004740. Replacing broker 4 first would gain a rack that the second step has to give up.
    [Fact]
    public void No_step_of_a_move_gains_a_rack_that_a_later_step_loses()
    {
        var controller = new TestController();
        for (var id = 1; id <= 5; id++)
        {
            controller.Do<BrokerRegistration>(new RegisterBroker(new(id), Guid.NewGuid(), [], $"rack{id % 3}"));
            controller.Beat(id);
            controller.Do<VerdictReply>(new ReportLoad(new(id), controller.Broker(id).Epoch, [new(100, 100, false)], []));
        }

        controller.Create("t", [[1, 4, 3]]);
        var move = new BalanceMove(new("t", 0), From: [1, 4, 3], To: [1, 2, 5], Leader: 1, Bytes: 0, MoveReason.Drain);
        var execution = new PlanExecution([(new(controller.Image.Topics["t"].Id, 0), move)]);
        var view = new BalancerView(controller.State, new() { Enabled = true }, new BrokerOutages(), controller.Now);

        var step = Assert.Single(execution.NextSteps(view, maxSteps: 1));

        Assert.Equal([1, 4, 2], step.Target!.Value.Select(static broker => broker.Value));
    }
}
