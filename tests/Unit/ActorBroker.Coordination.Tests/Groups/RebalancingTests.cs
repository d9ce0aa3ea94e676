using System.Text;
using ActorBroker.Coordination.Groups;
using static ActorBroker.Coordination.Tests.Groups.GroupHarness;

namespace ActorBroker.Coordination.Tests.Groups;

public sealed class RebalancingTests
{
    private readonly GroupHarness group = new();

    [Fact]
    public void Members_get_the_leaders_assignment_once_it_is_written()
    {
        var leader = group.Call<GroupReply.Join>(Join());
        var waiting = group.Send(Join());
        group.Send(Join(leader.MemberId));
        var follower = group.Reply<GroupReply.Join>(waiting)!.MemberId;
        group.HoldWrites = true;
        var followerSync = group.Send(Sync(follower, 2));
        var leaderSync = group.Send(Sync(leader.MemberId, 2, type: "consumer", protocol: "range", assignTo: [leader.MemberId, follower]));
        Assert.Null(group.Reply<GroupReply.Sync>(followerSync));

        group.CompleteHeld();

        Assert.Equal("for " + follower, Encoding.UTF8.GetString(group.Reply<GroupReply.Sync>(followerSync)!.Assignment.Span));
        Assert.Equal("for " + leader.MemberId, Encoding.UTF8.GetString(group.Reply<GroupReply.Sync>(leaderSync)!.Assignment.Span));
        Assert.Equal(GroupState.Stable, group.Core.State);
    }

    [Fact]
    public void A_late_sync_in_a_stable_group_is_answered_at_once()
    {
        var ids = group.StableGroup(2);

        Assert.Equal("for " + ids[1], Encoding.UTF8.GetString(group.Call<GroupReply.Sync>(Sync(ids[1], 2)).Assignment.Span));
    }

    [Fact]
    public void A_sync_that_does_not_fit_the_generation_is_refused()
    {
        var ids = group.StableGroup(1);

        Assert.Equal(CoordinatorError.IllegalGeneration, group.Call<GroupReply.Sync>(Sync(ids[0], 2)).Error);
        Assert.Equal(CoordinatorError.UnknownMemberId, group.Call<GroupReply.Sync>(Sync("who", 1)).Error);
        Assert.Equal(CoordinatorError.InconsistentGroupProtocol, group.Call<GroupReply.Sync>(Sync(ids[0], 1, type: "connect")).Error);
        Assert.Equal(CoordinatorError.InconsistentGroupProtocol, group.Call<GroupReply.Sync>(Sync(ids[0], 1, protocol: "sticky")).Error);
        group.Send(Join());
        Assert.Equal(CoordinatorError.RebalanceInProgress, group.Call<GroupReply.Sync>(Sync(ids[0], 1)).Error);
    }

    [Fact]
    public void An_assignment_that_cannot_be_written_fails_the_generation()
    {
        var leader = group.Call<GroupReply.Join>(Join());
        group.HoldWrites = true;
        var sync = group.Send(Sync(leader.MemberId, 1, assignTo: leader.MemberId));

        group.CompleteHeld(WriteOutcome.Unavailable);

        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, group.Reply<GroupReply.Sync>(sync)!.Error);
        Assert.Equal(GroupState.PreparingRebalance, group.Core.State);
    }

    [Fact]
    public void An_assignment_of_an_older_generation_is_dropped()
    {
        var leader = group.Call<GroupReply.Join>(Join());
        group.HoldWrites = true;
        var sync = group.Send(Sync(leader.MemberId, 1, assignTo: leader.MemberId));
        var newcomer = group.Send(Join());
        Assert.Equal(CoordinatorError.RebalanceInProgress, group.Reply<GroupReply.Sync>(sync)!.Error);
        group.Send(Join(leader.MemberId));

        group.CompleteHeld();

        Assert.Equal(GroupState.CompletingRebalance, group.Core.State);
        Assert.Equal(2, group.Reply<GroupReply.Join>(newcomer)!.GenerationId);
    }

    [Fact]
    public void A_leader_that_assigns_again_before_it_is_answered_changes_nothing()
    {
        var leader = group.Call<GroupReply.Join>(Join()).MemberId;
        group.HoldWrites = true;
        group.Send(Sync(leader, 1, assignTo: leader));
        var again = group.Send(Sync(leader, 1));

        group.CompleteHeld();
        group.Reload();

        Assert.Equal("for " + leader, Encoding.UTF8.GetString(group.Reply<GroupReply.Sync>(again)!.Assignment.Span));
        Assert.Equal("for " + leader, Encoding.UTF8.GetString(group.Call<GroupReply.Sync>(Sync(leader, 1)).Assignment.Span));
    }

    [Fact]
    public void Who_does_not_sync_in_time_is_removed()
    {
        var leader = group.Call<GroupReply.Join>(Join(sessionMs: 100_000)).MemberId;
        var waiting = group.Send(Join(sessionMs: 100_000));
        group.Send(Join(leader, sessionMs: 100_000));
        var follower = group.Reply<GroupReply.Join>(waiting)!.MemberId;
        group.Send(Sync(leader, 2, assignTo: [leader, follower]));
        Assert.Equal(GroupState.Stable, group.Core.State);

        group.Advance(60_000);

        Assert.Equal(GroupState.PreparingRebalance, group.Core.State);
        Assert.Equal(CoordinatorError.UnknownMemberId, group.Call<GroupReply.Heartbeat>(Beat(follower, 2)).Error);
        Assert.Equal(CoordinatorError.RebalanceInProgress, group.Call<GroupReply.Heartbeat>(Beat(leader, 2)).Error);
    }

    [Fact]
    public void A_member_that_is_not_heard_of_is_removed()
    {
        var ids = group.StableGroup(2);
        group.Advance(9_999);
        Assert.Equal(CoordinatorError.None, group.Call<GroupReply.Heartbeat>(Beat(ids[0], 2)).Error);

        group.Advance(1);

        Assert.Equal(CoordinatorError.RebalanceInProgress, group.Call<GroupReply.Heartbeat>(Beat(ids[0], 2)).Error);
        Assert.Equal(1, group.Core.MemberCount);
    }

    [Fact]
    public void Offsets_count_as_a_sign_of_life()
    {
        var id = group.StableGroup(1)[0];
        group.Advance(9_000);
        group.Send(Commit(1, id, 1));
        group.Advance(9_000);

        Assert.Equal(CoordinatorError.None, group.Call<GroupReply.Heartbeat>(Beat(id, 1)).Error);
    }

    [Fact]
    public void Heartbeats_are_checked()
    {
        var id = group.StableGroup(1)[0];

        Assert.Equal(CoordinatorError.IllegalGeneration, group.Call<GroupReply.Heartbeat>(Beat(id, 0)).Error);
        Assert.Equal(CoordinatorError.UnknownMemberId, group.Call<GroupReply.Heartbeat>(Beat("who", 1)).Error);
    }

    [Fact]
    public void A_heartbeat_needs_neither_reply_delay_nor_a_new_wake_up()
    {
        var id = group.StableGroup(1)[0];
        var effects = group.Core.Step(Beat(id, 1)(new RequestToken(99)), group.NowMs + 100);

        Assert.IsType<GroupEffect.Reply>(Assert.Single(effects));
    }

    [Fact]
    public void Who_waits_for_an_answer_is_not_expected_to_heartbeat()
    {
        var ids = group.StableGroup(2);
        var join = group.Send(Join(ids[0]));
        for (var i = 0; i < 5; i++)
        {
            group.Advance(6_000);
            group.Send(Beat(ids[1], 2));
        }

        Assert.Null(group.Reply<GroupReply.Join>(join));
        group.Send(Join(ids[1]));
        Assert.Equal(CoordinatorError.None, group.Reply<GroupReply.Join>(join)!.Error);
        Assert.Equal(2, group.Core.MemberCount);
    }

    [Fact]
    public void A_member_that_leaves_makes_the_others_rebalance()
    {
        var ids = group.StableGroup(2);

        var left = group.Call<GroupReply.Leave>(Leave(new MemberIdentity(ids[1], null), new MemberIdentity("who", null)));

        Assert.Equal([CoordinatorError.None, CoordinatorError.UnknownMemberId], left.Members.Select(member => member.Error));
        Assert.Equal(CoordinatorError.RebalanceInProgress, group.Call<GroupReply.Heartbeat>(Beat(ids[0], 2)).Error);
        Assert.Equal(3, group.Call<GroupReply.Join>(Join(ids[0])).GenerationId);
    }

    [Fact]
    public void A_member_is_told_that_it_left_when_the_log_says_so()
    {
        var ids = group.StableGroup(2);
        group.HoldWrites = true;

        var leave = group.Send(Leave(new MemberIdentity(ids[1], null)));
        Assert.Null(group.Reply<GroupReply.Leave>(leave));
        group.CompleteHeld(WriteOutcome.NotLeader);

        Assert.Equal(CoordinatorError.NotCoordinator, group.Reply<GroupReply.Leave>(leave)!.Error);
    }

    [Fact]
    public void Members_that_leave_while_a_departure_is_written_share_the_next_record()
    {
        var ids = group.StableGroup(5);
        var before = group.Log.Count;
        group.HoldWrites = true;

        var leaves = ids.Skip(1).Select(id => group.Send(Leave(new MemberIdentity(id, null)))).ToList();
        group.CompleteHeld();

        Assert.All(leaves, leave => Assert.Equal(CoordinatorError.None, group.Reply<GroupReply.Leave>(leave)!.Error));
        Assert.Equal([4, 1], group.Log.Skip(before).Cast<GroupRecord.Metadata>().Select(record => record.Snapshot.Members.Count));
    }

    [Fact]
    public void Members_whose_departure_is_not_written_when_the_group_moves_away_are_sent_to_the_new_coordinator()
    {
        var ids = group.StableGroup(3);
        group.HoldWrites = true;
        var leaves = ids.Skip(1).Select(id => group.Send(Leave(new MemberIdentity(id, null)))).ToList();

        group.Step(new CoordinatorEvent.Unload());

        Assert.All(leaves, leave => Assert.Equal(CoordinatorError.NotCoordinator, group.Reply<GroupReply.Leave>(leave)!.Error));
    }

    [Fact]
    public void Leaving_answers_what_the_member_still_waits_for()
    {
        var leader = group.Call<GroupReply.Join>(Join()).MemberId;
        var sync = group.Send(token => new GroupRequest.Join(
            token, "", Guid.NewGuid(), null, false, false, "c", "h", 10_000, 60_000, "consumer", [RangeProtocol]));
        group.Send(Join(leader));
        var follower = group.Reply<GroupReply.Join>(sync)!.MemberId;
        var waiting = group.Send(Sync(follower, 2));

        group.Send(Leave(new MemberIdentity(follower, null)));

        Assert.Equal(CoordinatorError.UnknownMemberId, group.Reply<GroupReply.Sync>(waiting)!.Error);
    }

    [Fact]
    public void The_last_member_leaves_an_empty_group_of_the_next_generation()
    {
        var id = group.StableGroup(1)[0];

        group.Send(Leave(new MemberIdentity(id, null)));

        Assert.Equal(GroupState.Empty, group.Core.State);
        Assert.Equal(2, group.Core.Generation);
        var record = Assert.IsType<GroupRecord.Metadata>(group.Log[^1]);
        Assert.Empty(record.Snapshot.Members);
        Assert.Null(record.Snapshot.Protocol);
        Assert.Equal("consumer", record.Snapshot.ProtocolType);
    }

    [Fact]
    public void A_pending_id_can_leave_too()
    {
        var leader = group.StableGroup(1)[0];
        var pending = group.Call<GroupReply.Join>(Join(requireKnown: true)).MemberId;
        var again = group.Send(Join(leader));

        Assert.Equal(CoordinatorError.None, Assert.Single(group.Call<GroupReply.Leave>(Leave(new MemberIdentity(pending, null))).Members).Error);
        Assert.Single(group.Reply<GroupReply.Join>(again)!.Members);
    }

    [Fact]
    public void A_group_that_moves_away_sends_everybody_to_the_new_coordinator()
    {
        var ids = group.StableGroup(2);
        var join = group.Send(Join(ids[0]));
        group.HoldWrites = true;
        var commit = group.Send(Commit(5, ids[1], 2));

        group.Step(new CoordinatorEvent.Unload());

        Assert.Equal(CoordinatorError.NotCoordinator, group.Reply<GroupReply.Join>(join)!.Error);
        Assert.Equal([CoordinatorError.NotCoordinator], group.Reply<GroupReply.CommitOffsets>(commit)!.Errors);
        Assert.True(group.IsRemoved);
        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, group.Call<GroupReply.Heartbeat>(Beat(ids[0], 2)).Error);
    }

    [Fact]
    public void Description_and_list_follow_the_state()
    {
        Assert.Null(group.Overview);
        var id = group.StableGroup(1)[0];
        Assert.Equal(new GroupOverview("g", "consumer", GroupState.Stable), group.Overview);

        var described = group.Call<GroupReply.Describe>(token => new GroupRequest.Describe(token));
        Assert.Equal("range", described.Protocol);
        var member = Assert.Single(described.Members);
        Assert.Equal((id, "client", "/127.0.0.1"), (member.MemberId, member.ClientId, member.ClientHost));
        Assert.Equal("for " + id, Encoding.UTF8.GetString(member.Assignment.Span));

        group.Send(Join());
        described = group.Call<GroupReply.Describe>(token => new GroupRequest.Describe(token));
        Assert.Equal((GroupState.PreparingRebalance, "", 2), (described.State, described.Protocol, described.Members.Count));
        Assert.True(described.Members[0].Metadata.IsEmpty);
    }
}
