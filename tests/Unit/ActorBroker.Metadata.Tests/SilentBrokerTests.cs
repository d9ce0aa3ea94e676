namespace ActorBroker.Metadata.Tests;

public sealed class SilentBrokerTests
{
    private readonly TestController controller = TestController.With(3);

    [Fact]
    public void A_broker_that_resumes_gets_its_leaders_back_when_it_is_in_sync()
    {
        controller.Fence(1);
        controller.Beat(1);

        Assert.Equal(1, LeaderAfterCatchingUp());
    }

    [Fact]
    public void A_broker_that_restarts_waits_for_the_imbalance_check()
    {
        controller.Fence(1);
        controller.Start(1);

        Assert.Equal(2, LeaderAfterCatchingUp());
    }

    [Fact]
    public void A_broker_that_has_not_heard_of_its_fencing_stays_fenced()
    {
        var before = controller.Image.Version;
        controller.Fence(1);

        Assert.True(controller.Beat(1, before).IsFenced);
        Assert.False(controller.Beat(1).IsFenced);
    }

    [Fact]
    public void A_heartbeat_from_before_the_fencing_does_not_block_the_next_incarnation()
    {
        var before = controller.Image.Version;
        controller.Fence(1);
        controller.Beat(1, before);

        Assert.True(controller.Register(1).Verdict.IsOk);
    }

    private int LeaderAfterCatchingUp()
    {
        controller.ProposeIsr([1, 2, 3]);
        controller.Beat(1);
        return controller.Partition().Leader.Value;
    }
}
