using System.Text;
using ActorBroker.Coordination.Groups;
using static ActorBroker.Coordination.Tests.Groups.GroupHarness;

namespace ActorBroker.Coordination.Tests.Groups;

public sealed class ReplayTests
{
    private readonly GroupHarness group = new();

    [Fact]
    public void A_stable_group_goes_on_after_a_load()
    {
        var ids = group.StableGroup(2);
        group.Send(Commit(7, ids[0], 2));

        group.Reload();

        Assert.Equal(GroupState.Stable, group.Core.State);
        Assert.Equal(CoordinatorError.None, group.Call<GroupReply.Heartbeat>(Beat(ids[1], 2)).Error);
        Assert.Equal("for " + ids[1], Encoding.UTF8.GetString(group.Call<GroupReply.Sync>(Sync(ids[1], 2)).Assignment.Span));
        Assert.Equal(7, group.Committed());
        Assert.Equal(ids[0], group.Call<GroupReply.Join>(Join(ids[1])).LeaderId);
    }

    [Fact]
    public void Members_that_do_not_come_back_after_a_load_expire()
    {
        group.StableGroup(2);
        group.Reload();

        group.Advance(10_000);

        Assert.Equal(GroupState.Empty, group.Core.State);
        Assert.Equal(3, group.Core.Generation);
    }

    [Fact]
    public void Static_members_keep_their_identity_over_a_load()
    {
        var joined = group.Call<GroupReply.Join>(Join(instance: "i"));
        group.Send(Sync(joined.MemberId, 1, "i", assignTo: joined.MemberId));
        group.Reload();

        var back = group.Call<GroupReply.Join>(Join(instance: "i"));

        Assert.Equal(1, back.GenerationId);
        Assert.Equal(CoordinatorError.FencedInstanceId, group.Call<GroupReply.Heartbeat>(Beat(joined.MemberId, 1, "i")).Error);
    }

    [Fact]
    public void Later_records_win_and_tombstones_remove()
    {
        group.Send(Commit(1));
        group.Send(Commit(2));
        group.Send(Commit(3, partition: 1));
        group.Log.Add(new GroupRecord.OffsetTombstone("g", new Model.TopicPartition("t", 1)));
        group.Reload();

        Assert.Equal(2, group.Committed());
        Assert.Equal(-1, group.Committed(partition: 1));
    }

    [Fact]
    public void What_was_deleted_is_unused_after_a_load()
    {
        var id = group.StableGroup(1)[0];
        group.Send(Leave(new MemberIdentity(id, null)));
        group.Send(token => new GroupRequest.Delete(token));
        group.Reload();

        Assert.True(group.Core.IsUnused);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_next_coordinator_goes_on_with_the_rebalance_without_who_left(bool leaves)
    {
        var ids = group.StableGroup(2);
        Depart(ids, leaves);

        group.Reload();

        Assert.Equal(CoordinatorError.UnknownMemberId, group.Call<GroupReply.Heartbeat>(Beat(ids[1], 2)).Error);
        Assert.Equal(CoordinatorError.RebalanceInProgress, group.Call<GroupReply.Heartbeat>(Beat(ids[0], 2)).Error);
        var joined = group.Call<GroupReply.Join>(Join(ids[0]));
        Assert.Equal((CoordinatorError.None, 3, 1), (joined.Error, joined.GenerationId, joined.Members.Count));
    }

    [Fact]
    public void The_next_coordinator_goes_on_when_the_last_one_that_was_waited_for_has_left()
    {
        var ids = group.StableGroup(3);
        group.Send(Leave(new MemberIdentity(ids[1], null)));
        group.Send(Join(ids[0]));
        group.Send(Leave(new MemberIdentity(ids[2], null)));
        Assert.Equal(GroupState.CompletingRebalance, group.Core.State);

        group.Reload();

        Assert.Equal((GroupState.PreparingRebalance, 1), (group.Core.State, group.Core.MemberCount));
        Assert.Equal(4, group.Call<GroupReply.Join>(Join(ids[0])).GenerationId);
    }

    [Fact]
    public void A_generation_after_a_departure_is_stable_after_a_load()
    {
        var ids = group.StableGroup(2);
        group.Send(Leave(new MemberIdentity(ids[1], null)));
        group.Send(Join(ids[0]));
        group.Send(Sync(ids[0], 3, assignTo: ids[0]));

        group.Reload();

        Assert.Equal(GroupState.Stable, group.Core.State);
        Assert.Equal(CoordinatorError.None, group.Call<GroupReply.Heartbeat>(Beat(ids[0], 3)).Error);
    }

    private void Depart(string[] ids, bool leaves)
    {
        if (leaves)
        {
            group.Send(Leave(new MemberIdentity(ids[1], null)));
            return;
        }

        // One session passes without a sign of the second member.
        group.Advance(6_000);
        group.Send(Beat(ids[0], 2));
        group.Advance(6_000);
    }

    [Fact]
    public void A_group_loaded_with_too_many_members_rebalances()
    {
        var ids = group.StableGroup(3);
        var smaller = new GroupHarness(GroupSettings.Default with { MaxSize = 2 });
        smaller.Log.AddRange(group.Log);
        smaller.Reload();
        Assert.Equal(GroupState.PreparingRebalance, smaller.Core.State);

        var joins = ids.Select(id => smaller.Send(Join(id))).ToList();

        Assert.Equal(CoordinatorError.GroupMaxSizeReached, smaller.Reply<GroupReply.Join>(joins[2])!.Error);
        Assert.Equal(2, smaller.Reply<GroupReply.Join>(joins[0])!.Members.Count);
    }

    [Theory]
    [InlineData(new byte[] { })]
    [InlineData(new byte[] { 0, 0, 0x7f, 0xff, 0xff, 0xff })]
    [InlineData(new byte[] { 0, 0, 0, 0, 0, 1, 0x7f, 0xff, 1 })]
    [InlineData(new byte[] { 0xff, 0xff, 0, 0, 0, 0 })]
    public void A_subscription_that_cannot_be_read_counts_as_every_topic(byte[] bytes)
    {
        var group = new GroupHarness();
        group.Call<GroupReply.Join>(Join(protocols: new GroupProtocol("range", bytes)));

        var reply = group.Call<GroupReply.DeleteOffsets>(token => new GroupRequest.DeleteOffsets(token, [new Model.TopicPartition("t", 0)]));

        Assert.Equal([CoordinatorError.GroupSubscribedToTopic], reply.Errors);
    }
}
