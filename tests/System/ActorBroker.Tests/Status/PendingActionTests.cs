using ActorBroker.Node.Status;

namespace ActorBroker.Tests.Status;

public sealed class PendingActionTests
{
    [Theory]
    [InlineData("give up orders-0, orders-1", "revoke orders-0, orders-1")]
    [InlineData("ask for its partitions", "request its assignment")]
    [InlineData("ask for its new partitions", "request its new assignment")]
    [InlineData("rejoin", "rejoin")]
    [InlineData(null, null)]
    public void A_reported_action_is_displayed_in_standard_terms(string? reported, string? displayed) =>
        Assert.Equal(displayed, new MemberReport("member", null, "client", "host", null, reported, null, []).PendingAction);
}
