using ActorBroker.Coordination.StreamsGroups;

namespace ActorBroker.Coordination.Tests.StreamsGroups;

public sealed class StaticStreamsMemberTests : StreamsFixture
{
    public StaticStreamsMemberTests() => Send(Heartbeat("old", 0, "pod"));

    [Theory]
    [InlineData("pod", 2)]
    [InlineData("another process", 3)]
    public void A_restart_retains_the_tasks_and_rebalances_only_for_a_new_process(string processId, int epoch)
    {
        Settings = Settings with { MaxSize = 1 };
        Assert.Equal(-2, Send(Heartbeat("old", -2, "pod")).MemberEpoch);
        Group.Reload();

        var joined = Send(Heartbeat("new", 0, "pod") with { ProcessId = processId, ClientHost = "/10.0.0.1" });

        Assert.Equal((epoch, "0_0 0_1 0_2 0_3 / "), Told(joined));
        Assert.Equal("new", Assert.Single(Describe().Members).MemberId);
    }

    [Theory]
    [InlineData("old", 0, "pod", CoordinatorError.UnreleasedInstanceId)]
    [InlineData("new", 0, "pod", CoordinatorError.UnreleasedInstanceId)]
    [InlineData("new", 2, "pod", CoordinatorError.FencedInstanceId)]
    [InlineData("new", -2, "pod", CoordinatorError.FencedInstanceId)]
    [InlineData("old", 2, "other", CoordinatorError.UnknownMemberId)]
    public void An_instance_id_has_one_holder(string memberId, int epoch, string instanceId, CoordinatorError error) =>
        Assert.Equal(error, Send(Heartbeat(memberId, epoch, instanceId)).Error);

    [Fact]
    public void A_member_that_does_not_return_expires_and_the_assignment_epoch_follows()
    {
        Send(Heartbeat("old", -2, "pod"));
        Group.Advance(45_000);
        Assert.Equal((0, 3, 3), (Describe().Members.Count, Describe().Epoch, Describe().AssignmentEpoch));
    }

    [Fact]
    public void A_temporary_leave_releases_the_tasks_that_were_being_revoked()
    {
        Join("b");
        Send(Heartbeat("old", 2, "pod"));
        Send(Heartbeat("old", -2, "pod"));
        Assert.Equal((3, "0_2 0_3 / "), Told(Beat("b", 3)));
    }

    [Fact]
    public void A_member_rejoins_a_full_group_and_clears_its_endpoint()
    {
        Settings = Settings with { MaxSize = 2 };
        var before = Join("b", endpoint: new StreamsEndpoint("b", 1)).EndpointEpoch;
        var joined = Join("b");
        Assert.Equal(before + 1, joined.EndpointEpoch);
        Assert.Empty(joined.Endpoints!);
    }
}
