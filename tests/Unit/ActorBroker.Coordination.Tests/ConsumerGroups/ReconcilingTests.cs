using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

/// <summary>How members come to what is meant for them: one gives up before another gets.</summary>
public sealed class ReconcilingTests
{
    private readonly ConsumerFixture fixture = new();

    [Fact]
    public void The_first_member_gets_everything_with_the_answer_to_its_first_heartbeat()
    {
        var joined = fixture.Join("a");

        Assert.Equal((CoordinatorError.None, "a", 2, 5_000), (joined.Error, joined.MemberId, joined.MemberEpoch, joined.HeartbeatIntervalMs));
        Assert.Equal("t:0,1,2,3", fixture.Text(joined.Assignment));
        Assert.Equal(GroupState.Stable, fixture.Describe().State);
    }

    [Fact]
    public void A_member_hears_nothing_of_an_assignment_that_did_not_change()
    {
        fixture.Join("a");

        var beat = fixture.Beat("a", 2);

        Assert.Equal((CoordinatorError.None, 2), (beat.Error, beat.MemberEpoch));
        Assert.Null(beat.Assignment);
    }

    [Fact]
    public void A_partition_moves_only_when_its_owner_has_given_it_up()
    {
        fixture.Join("a");
        var second = fixture.Join("b");
        Assert.Equal((3, ""), (second.MemberEpoch, fixture.Text(second.Assignment)));

        // The first one is told to give up two, and stays in its epoch until it has.
        var revoking = fixture.Beat("a", 2);
        Assert.Equal((2, "t:0,2"), (revoking.MemberEpoch, fixture.Text(revoking.Assignment)));
        Assert.Null(fixture.Beat("b", 3).Assignment);
        Assert.Equal(2, fixture.Beat("a", 2, "t:0,1,2").MemberEpoch);

        var revoked = fixture.Beat("a", 2, "t:0,2");
        Assert.Equal(3, revoked.MemberEpoch);
        Assert.Equal("t:1,3", fixture.Text(fixture.Beat("b", 3).Assignment));
        Assert.Equal(GroupState.Stable, fixture.Describe().State);
    }

    [Fact]
    public void States_of_the_group_follow_its_members()
    {
        Assert.Null(fixture.Group.Overview);
        fixture.Settings = fixture.Settings with { AssignmentIntervalMs = 1_000 };
        fixture.Join("a");
        Assert.Equal(GroupState.Stable, fixture.Group.Overview!.State);

        fixture.Join("b");
        Assert.Equal(GroupState.Assigning, fixture.Group.Overview.State);

        fixture.Group.Advance(1_000);
        fixture.Beat("b", 2);
        Assert.Equal(GroupState.Reconciling, fixture.Group.Overview.State);

        fixture.Beat("a", -1);
        fixture.Beat("b", -1);
        Assert.Equal(new GroupOverview("g", "consumer", GroupState.Empty, GroupType.Consumer), fixture.Group.Overview);
    }

    [Fact]
    public void A_new_target_is_not_computed_before_the_interval_is_over()
    {
        fixture.Settings = fixture.Settings with { AssignmentIntervalMs = 1_000 };
        fixture.Join("a");

        var second = fixture.Join("b");
        Assert.Equal((2, ""), (second.MemberEpoch, fixture.Text(second.Assignment)));
        Assert.Equal((3, 2), (fixture.Describe().GroupEpoch, fixture.Describe().AssignmentEpoch));

        fixture.Group.Advance(1_000);
        Assert.Equal(3, fixture.Beat("b", 2).MemberEpoch);
    }

    [Fact]
    public void Who_does_not_give_up_its_partitions_in_time_is_removed()
    {
        fixture.Join("a", rebalanceMs: 10_000);
        fixture.Join("b");
        fixture.Beat("a", 2);

        fixture.Group.Advance(9_999);
        Assert.Equal(CoordinatorError.None, fixture.Beat("a", 2).Error);
        fixture.Group.Advance(1);

        Assert.Equal(CoordinatorError.UnknownMemberId, fixture.Beat("a", 2).Error);
        Assert.Equal("t:0,1,2,3", fixture.Text(fixture.Beat("b", 3).Assignment));
    }

    [Fact]
    public void What_a_member_no_longer_subscribes_to_it_gives_up_at_once()
    {
        fixture.Settings = fixture.Settings with { AssignmentIntervalMs = 1_000 };
        fixture.Topics.Set("u", 2);
        fixture.Join("a", ["t", "u"]);

        var changed = fixture.Group.Call<ConsumerHeartbeatReply>(ConsumerFixture.Request("a", 2, ["u"]));

        Assert.Equal((2, "u:0,1"), (changed.MemberEpoch, fixture.Text(changed.Assignment)));
        fixture.Group.Advance(1_000);
        Assert.Equal(3, fixture.Beat("a", 2, "u:0,1").MemberEpoch);
    }

    [Fact]
    public void New_partitions_topics_that_come_and_topics_that_go_are_assigned_anew()
    {
        fixture.Join("a", ["t", "later"]);

        fixture.Topics.Set("t", 5);
        Assert.Equal("t:0,1,2,3,4", fixture.Text(fixture.Beat("a", 2).Assignment));

        fixture.Topics.Set("later", 1);
        Assert.Equal("later:0 t:0,1,2,3,4", fixture.Text(fixture.Beat("a", 3).Assignment));

        fixture.Topics.Set("unrelated", 1);
        Assert.Equal(4, fixture.Beat("a", 4).MemberEpoch);

        fixture.Topics.Delete("t");
        Assert.Equal("later:0", fixture.Text(fixture.Beat("a", 4).Assignment));
    }

    [Fact]
    public void The_assignor_that_most_members_want_assigns()
    {
        fixture.Join("a");
        Assert.Equal("turn", fixture.Describe().AssignorName);
        fixture.Join("b", assignor: "other");
        Assert.Equal("other", fixture.Describe().AssignorName);
    }

    [Fact]
    public void An_assignors_exception_is_returned_to_each_member_and_logged_once()
    {
        fixture.Assignor.Fails = true;

        Assert.Contains("The assignor has a bug.", fixture.Join("a").Message);
        Assert.Contains("The assignor has a bug.", fixture.Join("b").Message);

        Assert.Contains("InvalidOperationException: The assignor has a bug.", Assert.Single(fixture.Group.Tasks).ToString());
    }

    [Fact]
    public void A_failing_assignor_leaves_the_group_as_it_was()
    {
        fixture.Join("a");
        fixture.Assignor.Fails = true;

        Assert.Equal(CoordinatorError.UnknownServerError, fixture.Join("b").Error);

        Assert.Single(fixture.Describe().Members);
        Assert.Equal(CoordinatorError.None, fixture.Beat("a", 2).Error);
    }
}
