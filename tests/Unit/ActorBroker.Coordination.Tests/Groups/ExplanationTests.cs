using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Tests.ConsumerGroups;
using static ActorBroker.Coordination.Tests.Groups.GroupHarness;

namespace ActorBroker.Coordination.Tests.Groups;

/// <summary>What operators are told of a group that does not get on.</summary>
public sealed class ExplanationTests
{
    private readonly GroupHarness group = new();

    [Fact]
    public void A_member_that_does_not_join_again_keeps_the_others_waiting()
    {
        var ids = group.StableGroup(2);
        group.Advance(1_000);
        group.Send(Beat(ids[0], 2));
        group.Send(Beat(ids[1], 2));
        group.Advance(2_000);
        group.Send(Join(ids[0]));

        var explained = Explain(group);

        Assert.Equal((GroupState.PreparingRebalance, 2), (explained.State, explained.Epoch));
        var late = explained.Members.Single(member => member.MemberId == ids[1]);
        Assert.Equal((MissingStep.Join, group.NowMs - 2_000, group.NowMs + 60_000), (late.Missing, late.HeardOfMs, late.MissingUntilMs));
        var waiting = explained.Members.Single(member => member.MemberId == ids[0]);
        Assert.Equal((MissingStep.None, null), (waiting.Missing, waiting.HeardOfMs));
        Assert.Equal([ids[1]], waiting.WaitsFor);
    }

    [Fact]
    public void A_leader_that_does_not_share_out_is_named()
    {
        var leader = group.Call<GroupReply.Join>(Join()).MemberId;

        Assert.Equal(MissingStep.Assign, Assert.Single(Explain(group).Members).Missing);

        group.Send(Sync(leader, 1, assignTo: leader));
        Assert.Equal(MissingStep.None, Assert.Single(Explain(group).Members).Missing);
    }

    [Fact]
    public void Rebalances_are_remembered_with_their_cause_and_time()
    {
        var ids = group.StableGroup(2);
        group.Advance(5_000);
        group.Send(Beat(ids[0], 2));
        group.Send(Leave(new MemberIdentity(ids[1], null)));
        group.Advance(3_000);
        group.Send(Join(ids[0]));
        group.Send(Sync(ids[0], 3, assignTo: ids[0]));

        var last = Explain(group).Rebalances[0];

        Assert.Equal((RebalanceCause.MemberLeft, group.NowMs - 3_000, (long?)group.NowMs, false, 1), (last.Cause, last.BeganMs, last.EndedMs, last.IsInterrupted, last.Members));
        Assert.Equal([ids[1]], last.MemberIds);
    }

    [Fact]
    public void Who_leaves_is_told_from_who_is_removed()
    {
        var ids = group.StableGroup(3);
        group.Send(token => new GroupRequest.Leave(token, [new MemberIdentity(ids[0], null)]) { ClientId = "somebody else", ClientHost = "/10.0.0.1" });

        Assert.Equal((RebalanceCause.MemberRemoved, ids[0]), Last(group));
    }

    [Fact]
    public void Who_is_silent_is_told_from_who_is_late()
    {
        var ids = group.StableGroup(2);
        group.Advance(5_000);
        group.Send(Beat(ids[0], 2));
        group.Advance(5_001); // the session of the other one is over

        Assert.Equal((RebalanceCause.MemberSilent, ids[1]), Last(group));
    }

    [Fact]
    public void Who_does_not_join_again_in_time_went_without_beginning_a_rebalance()
    {
        var ids = group.StableGroup(2);
        group.Send(Join(ids[0]));
        for (var seconds = 0; seconds < 60; seconds += 5)
        {
            group.Advance(5_000);
            group.Send(Beat(ids[1], 2));
        }

        Assert.Equal([(RebalanceCause.MemberLate, ids[1])], Explain(group).Departures.Select(static one => (one.Cause, one.MemberId)));
    }

    [Fact]
    public void A_static_member_whose_place_another_took_was_fenced()
    {
        var first = group.Call<GroupReply.Join>(Join(instance: "i")).MemberId;
        group.Send(Sync(first, 1, assignTo: first, instance: "i"));
        group.Send(Join(instance: "i"));

        var told = Explain(group);

        Assert.Equal([(RebalanceCause.MemberFenced, first)], told.Departures.Select(static one => (one.Cause, one.MemberId)));
        Assert.Equal(RebalanceCause.MemberJoined, Assert.Single(told.Rebalances).Cause);
    }

    [Fact]
    public void In_a_consumer_group_who_went_is_told_with_the_reason()
    {
        var fixture = new ConsumerFixture();
        fixture.Join("a");
        fixture.Join("b");
        fixture.Join("c");
        fixture.Beat("c", -1);
        Assert.Equal((RebalanceCause.MemberLeft, "c"), Last(fixture.Group));

        fixture.Group.Send(static token => new GroupRequest.Leave(token, [new MemberIdentity("b", null)]));
        Assert.Equal((RebalanceCause.MemberRemoved, "b"), Last(fixture.Group));

        fixture.Group.Advance(60_000);
        Assert.Equal((RebalanceCause.MemberSilent, "a"), Last(fixture.Group));
    }

    [Fact]
    public void Only_the_last_rebalances_are_remembered()
    {
        var ids = group.StableGroup(1);
        for (var generation = 2; generation < 30; generation++)
        {
            group.Send(Join(ids[0]));
            group.Send(Sync(ids[0], generation, assignTo: ids[0]));
        }

        var rebalances = Explain(group).Rebalances;

        Assert.Equal(10, rebalances.Count);
        Assert.All(rebalances, static rebalance => Assert.Equal(RebalanceCause.MemberChanged, rebalance.Cause));
    }

    [Fact]
    public void In_a_consumer_group_who_gives_up_partitions_is_awaited_by_who_gets_them()
    {
        var fixture = new ConsumerFixture();
        fixture.Join("a", rebalanceMs: 30_000);
        fixture.Join("b");
        fixture.Group.Advance(1_000);
        fixture.Beat("a", 2);

        var explained = Explain(fixture.Group);

        var (a, b) = (explained.Members[0], explained.Members[1]);
        Assert.Equal((MissingStep.GiveUp, "t:1,3", (long?)fixture.Group.NowMs), (a.Missing, fixture.Text(a.GivesUp), a.HeardOfMs));
        Assert.Equal(fixture.Group.NowMs + 30_000, a.MissingUntilMs);
        Assert.Equal((MissingStep.None, fixture.Group.NowMs - 1_000), (b.Missing, b.HeardOfMs));
        Assert.Equal(["a"], b.WaitsFor);
        Assert.Equal([RebalanceCause.MemberJoined, RebalanceCause.MemberJoined], explained.Rebalances.Select(static rebalance => rebalance.Cause));
        Assert.Null(explained.Rebalances[0].EndedMs);
        Assert.Equal(["b"], explained.Rebalances[0].MemberIds);
    }

    [Fact]
    public void A_group_that_was_loaded_has_no_rebalance_before_one_happens()
    {
        var fixture = new ConsumerFixture();
        fixture.Join("a");
        fixture.Group.Reload();

        Assert.Empty(Explain(fixture.Group).Rebalances);
    }

    /// <summary>Why the last rebalance began, and whose doing it was.</summary>
    private static (RebalanceCause Cause, string MemberId) Last(GroupHarness group)
    {
        var explained = Explain(group);
        Assert.Empty(explained.Departures);
        return (explained.Rebalances[0].Cause, Assert.Single(explained.Rebalances[0].MemberIds));
    }

    private static GroupExplanation Explain(GroupHarness group) => group.Call<GroupReply.Explain>(static token => new GroupRequest.Explain(token)).Explanation!;
}
