using ActorBroker.Coordination.Groups;
using static ActorBroker.Coordination.Tests.Groups.GroupHarness;

namespace ActorBroker.Coordination.Tests.Groups;

public sealed class StaticMemberTests
{
    private readonly GroupHarness group = new();

    private string StableWith(string instance)
    {
        var joined = group.Call<GroupReply.Join>(Join(instance: instance));
        group.Send(Sync(joined.MemberId, 1, instance, assignTo: joined.MemberId));
        Assert.Equal(GroupState.Stable, group.Core.State);
        return joined.MemberId;
    }

    [Fact]
    public void A_static_member_that_comes_back_causes_no_rebalance()
    {
        var old = StableWith("i");

        var back = group.Call<GroupReply.Join>(Join(instance: "i"));

        Assert.Equal(CoordinatorError.None, back.Error);
        Assert.Equal(1, back.GenerationId);
        Assert.NotEqual(old, back.MemberId);
        Assert.StartsWith("i-", back.MemberId);
        Assert.Equal(old, back.LeaderId);
        Assert.Empty(back.Members);
        var assignment = group.Call<GroupReply.Sync>(Sync(back.MemberId, 1, "i"));
        Assert.Equal("for " + old, System.Text.Encoding.UTF8.GetString(assignment.Assignment.Span));
    }

    [Fact]
    public void A_returning_leader_that_understands_it_is_told_to_skip_the_assignment()
    {
        StableWith("i");

        var back = group.Call<GroupReply.Join>(Join(instance: "i", skipping: true));

        Assert.True(back.SkipAssignment);
        Assert.Equal(back.MemberId, back.LeaderId);
        Assert.Single(back.Members);
    }

    [Fact]
    public void The_one_that_was_replaced_is_fenced_everywhere()
    {
        var old = StableWith("i");
        group.Call<GroupReply.Join>(Join(instance: "i"));

        Assert.Equal(CoordinatorError.FencedInstanceId, group.Call<GroupReply.Heartbeat>(Beat(old, 1, "i")).Error);
        Assert.Equal(CoordinatorError.FencedInstanceId, group.Call<GroupReply.Sync>(Sync(old, 1, "i")).Error);
        Assert.Equal(CoordinatorError.FencedInstanceId, group.Call<GroupReply.Join>(Join(old, "i")).Error);
        Assert.Equal(CoordinatorError.FencedInstanceId, group.CommitError(Commit(1, old, 1, instance: "i")));
        Assert.Equal(CoordinatorError.FencedInstanceId, Assert.Single(group.Call<GroupReply.Leave>(Leave(new MemberIdentity(old, "i"))).Members).Error);
        Assert.Equal(CoordinatorError.UnknownMemberId, group.Call<GroupReply.Heartbeat>(Beat(old, 1, "unknown")).Error);
    }

    [Fact]
    public void A_replacement_that_wants_other_topics_rebalances()
    {
        StableWith("i");

        var back = group.Call<GroupReply.Join>(Join(instance: "i", protocols: [new GroupProtocol("range", Subscription("other"))]));

        Assert.Equal(2, back.GenerationId);
    }

    [Fact]
    public void A_replacement_that_changes_the_chosen_protocol_rebalances()
    {
        StableWith("i");

        var back = group.Call<GroupReply.Join>(Join(instance: "i", protocols: [new GroupProtocol("sticky", default), RangeProtocol]));

        Assert.Equal(2, back.GenerationId);
    }

    [Fact]
    public void A_replacement_while_the_leader_assigns_rebalances()
    {
        var first = group.Call<GroupReply.Join>(Join(instance: "i"));
        var waiting = group.Send(Join());
        group.Send(Join(first.MemberId, "i"));
        var other = group.Reply<GroupReply.Join>(waiting)!.MemberId;
        var sync = group.Send(Sync(other, 2));

        var back = group.Send(Join(instance: "i"));

        Assert.Equal(CoordinatorError.RebalanceInProgress, group.Reply<GroupReply.Sync>(sync)!.Error);
        group.Send(Join(other));
        Assert.Equal(3, group.Reply<GroupReply.Join>(back)!.GenerationId);
    }

    [Fact]
    public void A_replacement_that_cannot_be_written_is_undone()
    {
        var old = StableWith("i");
        group.HoldWrites = true;
        var back = group.Send(Join(instance: "i"));

        group.CompleteHeld(WriteOutcome.NotLeader);

        Assert.Equal(CoordinatorError.NotCoordinator, group.Reply<GroupReply.Join>(back)!.Error);
        Assert.Equal(CoordinatorError.None, group.Call<GroupReply.Heartbeat>(Beat(old, 1, "i")).Error);
    }

    [Fact]
    public void Two_replacements_in_flight_fence_the_first()
    {
        StableWith("i");
        group.HoldWrites = true;
        var first = group.Send(Join(instance: "i"));
        var second = group.Send(Join(instance: "i"));
        group.CompleteHeld();

        Assert.Equal(CoordinatorError.FencedInstanceId, group.Reply<GroupReply.Join>(first)!.Error);
        Assert.Equal(CoordinatorError.None, group.Reply<GroupReply.Join>(second)!.Error);
    }

    [Fact]
    public void A_replacement_that_a_later_record_tells_of_counts_when_its_own_is_lost()
    {
        var first = group.Call<GroupReply.Join>(Join(instance: "i"));
        var waiting = group.Send(Join(instance: "j"));
        group.Send(Join(first.MemberId, "i"));
        var second = group.Reply<GroupReply.Join>(waiting)!.MemberId;
        group.Send(Sync(second, 2, "j"));
        group.Send(Sync(first.MemberId, 2, "i", assignTo: [first.MemberId, second]));
        group.HoldWrites = true;
        var firstBack = group.Send(Join(instance: "i"));
        var secondBack = group.Send(Join(instance: "j"));

        group.Complete(group.Held.Dequeue(), WriteOutcome.Unavailable);
        group.Complete(group.Held.Dequeue(), WriteOutcome.Written);
        var ids = new[] { firstBack, secondBack }.Select(token => group.Reply<GroupReply.Join>(token)!.MemberId).ToList();
        group.Reload();

        Assert.Equal(CoordinatorError.None, group.Call<GroupReply.Heartbeat>(Beat(ids[0], 2, "i")).Error);
        Assert.Equal(CoordinatorError.None, group.Call<GroupReply.Heartbeat>(Beat(ids[1], 2, "j")).Error);
    }

    [Fact]
    public void A_rebalance_during_the_replacement_answers_it()
    {
        StableWith("i");
        group.HoldWrites = true;
        var back = group.Send(Join(instance: "i"));
        var other = group.Send(Join());
        group.CompleteHeld();

        Assert.Equal(2, group.Reply<GroupReply.Join>(back)!.GenerationId);
        Assert.Equal(2, group.Reply<GroupReply.Join>(other)!.GenerationId);
    }

    [Fact]
    public void An_absent_static_member_keeps_its_place_through_a_rebalance()
    {
        var old = StableWith("i");
        var other = group.Send(Join(sessionMs: 60_000, rebalanceMs: 8_000));
        for (var i = 0; i < 12; i++)
        {
            group.Advance(5_000);
            group.Send(Beat(old, 1, "i"));
        }

        var joined = group.Reply<GroupReply.Join>(other)!;
        Assert.Equal(joined.MemberId, joined.LeaderId);
        Assert.Equal([old, joined.MemberId], joined.Members.Select(member => member.MemberId));
    }

    [Fact]
    public void An_administrator_removes_a_static_member_by_its_identity()
    {
        StableWith("i");

        var left = group.Call<GroupReply.Leave>(Leave(new MemberIdentity("", "i"), new MemberIdentity("", "j")));

        Assert.Equal([CoordinatorError.None, CoordinatorError.UnknownMemberId], left.Members.Select(member => member.Error));
        Assert.Equal(GroupState.Empty, group.Core.State);
    }
}
