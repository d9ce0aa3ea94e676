using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Tests.Groups;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

/// <summary>Who is a member, and in which epoch.</summary>
public sealed class MembershipTests
{
    private readonly ConsumerFixture fixture = new();

    [Fact]
    public void A_coordinator_whose_clock_is_behind_assigns_all_the_same()
    {
        var fixture = new ConsumerFixture(ConsumerGroupSettings.Default);
        fixture.Join("a");
        fixture.Group.Reload(behindMs: 500_000);
        fixture.Join("b");
        var group = fixture.Describe();
        Assert.Equal(group.GroupEpoch, group.AssignmentEpoch);
    }

    [Fact]
    public void Only_joining_makes_a_group()
    {
        Assert.Equal(CoordinatorError.GroupIdNotFound, fixture.Beat("a", 1).Error);
        Assert.Equal(CoordinatorError.GroupIdNotFound, fixture.Beat("a", -1).Error);
        Assert.Equal(CoordinatorError.GroupIdNotFound, fixture.Describe().Error);
        Assert.Empty(fixture.Group.Log);
    }

    [Fact]
    public void A_member_that_is_not_known_is_told_so()
    {
        fixture.Join("a");

        Assert.Equal(CoordinatorError.UnknownMemberId, fixture.Beat("b", 2).Error);
        Assert.Equal(CoordinatorError.UnknownMemberId, fixture.Beat("b", -1).Error);
    }

    [Fact]
    public void A_member_in_another_epoch_is_fenced()
    {
        fixture.Join("a");

        Assert.Equal(CoordinatorError.FencedMemberEpoch, fixture.Beat("a", 3).Error);
        Assert.Equal(CoordinatorError.FencedMemberEpoch, fixture.Beat("a", 1).Error);
    }

    [Fact]
    public void A_member_that_did_not_hear_of_its_epoch_goes_on_when_it_owns_no_more_than_it_may()
    {
        fixture.Join("a");
        fixture.Topics.Set("t", 5);
        Assert.Equal(3, fixture.Beat("a", 2).MemberEpoch);

        Assert.Equal(CoordinatorError.FencedMemberEpoch, fixture.Beat("a", 2).Error);
        var again = fixture.Beat("a", 2, "t:0,1,2,3");
        Assert.Equal((CoordinatorError.None, 3), (again.Error, again.MemberEpoch));
    }

    [Fact]
    public void Joining_again_brings_the_whole_assignment()
    {
        fixture.Join("a");

        var again = fixture.Join("a");

        Assert.Equal((CoordinatorError.None, 2, "t:0,1,2,3"), (again.Error, again.MemberEpoch, fixture.Text(again.Assignment)));
    }

    [Fact]
    public void A_member_that_leaves_makes_room_at_once()
    {
        fixture.Join("a");
        fixture.Join("b");

        var left = fixture.Beat("a", -1);

        Assert.Equal((CoordinatorError.None, "a", -1), (left.Error, left.MemberId, left.MemberEpoch));
        Assert.Equal("t:0,1,2,3", fixture.Text(fixture.Beat("b", 3).Assignment));
    }

    [Fact]
    public void A_silent_member_is_removed_when_its_session_ends()
    {
        fixture.Join("a");
        fixture.Group.Advance(44_999);
        Assert.Equal(CoordinatorError.None, fixture.Beat("a", 2).Error);

        fixture.Group.Advance(45_000);

        Assert.Equal(CoordinatorError.UnknownMemberId, fixture.Beat("a", 2).Error);
        Assert.Equal(GroupState.Empty, fixture.Describe().State);
    }

    [Fact]
    public void A_full_group_takes_no_new_member()
    {
        fixture.Settings = fixture.Settings with { MaxSize = 1 };
        fixture.Join("a");

        Assert.Equal(CoordinatorError.GroupMaxSizeReached, fixture.Join("b").Error);
        Assert.Equal(CoordinatorError.None, fixture.Join("a").Error);
    }

    [Fact]
    public void A_static_identity_that_is_in_use_is_not_given_away()
    {
        fixture.Join("a", instance: "i");

        Assert.Equal(CoordinatorError.UnreleasedInstanceId, fixture.Join("b", instance: "i").Error);
        Assert.Equal(CoordinatorError.FencedInstanceId, fixture.Beat("b", 2, instance: "i").Error);
        Assert.Equal(CoordinatorError.UnknownMemberId, fixture.Beat("a", 2, instance: "j").Error);
    }

    [Fact]
    public void A_static_member_that_left_for_a_while_gets_back_what_it_had()
    {
        fixture.Join("a", instance: "i");
        fixture.Join("b");
        fixture.Beat("a", 2, "t:0,2", instance: "i");
        fixture.Beat("b", 3);
        var away = fixture.Beat("a", -2, instance: "i");
        Assert.Equal((CoordinatorError.None, -2), (away.Error, away.MemberEpoch));

        // The others get nothing of it.
        Assert.Null(fixture.Beat("b", 3).Assignment);
        var back = fixture.Join("c", instance: "i");

        Assert.Equal((CoordinatorError.None, 3, "t:0,2"), (back.Error, back.MemberEpoch, fixture.Text(back.Assignment)));
        Assert.Equal(CoordinatorError.FencedInstanceId, fixture.Beat("a", 3, instance: "i").Error);
        Assert.Equal(["b", "c"], fixture.Describe().Members.Select(static member => member.MemberId));
    }

    [Fact]
    public void A_static_member_that_stays_away_is_removed()
    {
        fixture.Join("a", instance: "i");
        fixture.Beat("a", -2, instance: "i");

        fixture.Group.Advance(45_000);

        Assert.Empty(fixture.Describe().Members);
    }

    [Fact]
    public void What_comes_while_records_are_on_their_way_shares_the_next_write()
    {
        fixture.Join("a");
        fixture.Group.HoldWrites = true;
        var tokens = new[] { "b", "c", "d" }.Select(memberId => fixture.Group.Send(
            ConsumerFixture.Request(memberId, 0, ["t"], owned: fixture.Set(""), rebalanceMs: 1_000))).ToList();

        Assert.Single(fixture.Group.Held);
        fixture.Group.Complete(fixture.Group.Held.Dequeue(), WriteOutcome.Written);

        Assert.Single(fixture.Group.Held);
        Assert.NotNull(fixture.Group.Reply<ConsumerHeartbeatReply>(tokens[0]));
        Assert.Null(fixture.Group.Reply<ConsumerHeartbeatReply>(tokens[2]));
        fixture.Group.CompleteHeld();
        Assert.Equal(4, fixture.Describe().Members.Count);
    }

    [Fact]
    public void A_member_whose_record_was_not_written_is_none()
    {
        fixture.Join("a");
        fixture.Group.HoldWrites = true;
        var token = fixture.Group.Send(ConsumerFixture.Request("b", 0, ["t"], owned: fixture.Set(""), rebalanceMs: 1_000));

        fixture.Group.CompleteHeld(WriteOutcome.Unavailable);

        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, fixture.Group.Reply<ConsumerHeartbeatReply>(token)!.Error);
        Assert.Single(fixture.Describe().Members);
        Assert.Equal(CoordinatorError.None, fixture.Join("b").Error);
    }

    [Fact]
    public void The_next_coordinator_knows_all_of_it()
    {
        fixture.Join("a", instance: "i");
        fixture.Join("b");
        fixture.Beat("a", 2, instance: "i");
        var before = fixture.Describe();

        fixture.Group.Reload();

        Assert.Equivalent(before, fixture.Describe(), strict: true);
        Assert.Equal(3, fixture.Beat("a", 2, "t:0,2", instance: "i").MemberEpoch);
        fixture.Group.Advance(45_000);
        Assert.Empty(fixture.Describe().Members);
    }

    [Fact]
    public void A_static_member_may_repeat_its_own_join()
    {
        var first = fixture.Join("a", instance: "pod");

        Assert.Equal(first, fixture.Join("a", instance: "pod"));
        Assert.Equal(CoordinatorError.UnreleasedInstanceId, fixture.Join("b", instance: "pod").Error);
    }

    [Fact]
    public void A_group_without_members_can_be_deleted_and_leaves_nothing_behind()
    {
        fixture.Join("a");
        Assert.Equal(CoordinatorError.NonEmptyGroup, fixture.Group.Call<GroupReply.Delete>(static token => new GroupRequest.Delete(token)).Error);
        fixture.Beat("a", -1);
        fixture.Group.Call<GroupReply.CommitOffsets>(GroupHarness.Commit(7));

        Assert.Equal(CoordinatorError.None, fixture.Group.Call<GroupReply.Delete>(static token => new GroupRequest.Delete(token)).Error);

        Assert.True(fixture.Group.IsRemoved);
        fixture.Group.Reload();
        Assert.True(fixture.Group.Core.IsUnused);
    }
}
