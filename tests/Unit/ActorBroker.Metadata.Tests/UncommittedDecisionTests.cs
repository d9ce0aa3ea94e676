using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests;

/// <summary>A decision that is not committed was never made: what the controller remembers is as it was.</summary>
public sealed class UncommittedDecisionTests
{
    private readonly TestController controller = TestController.With(2);

    [Fact]
    public void A_fence_lets_no_other_process_take_the_place_of_one_that_lives()
    {
        controller.Decide(new FenceBroker(new NodeId(1), controller.Broker(1).Epoch, "test"));

        Assert.Equal(MetadataError.DuplicateBrokerRegistration, controller.Register(1).Verdict.Error);
    }

    [Fact]
    public void A_lost_broker_is_not_counted()
    {
        controller.Decide(new FenceBroker(new NodeId(1), controller.Broker(1).Epoch, "test"));

        Assert.Equal(0, controller.Steadiness.Breaks(new(1)));
    }

    [Fact]
    public void A_broker_that_is_to_be_forgotten_is_still_missed_when_it_is_silent()
    {
        controller.Decide(new UnregisterBroker(new NodeId(1)));
        controller.Now += Clusters.Options.BrokerSessionTimeoutMs;

        Assert.Contains(new NodeId(1), controller.Do<ExpireSessionsReply>(new ExpireSessions()).Fenced);
    }
}
