using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Tests.Groups;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

/// <summary>Groups that go from the classic protocol to the new one and back, with members of both.</summary>
public sealed class MigrationTests
{
    private readonly ConsumerFixture fixture = new();

    private GroupHarness Group => fixture.Group;

    [Fact]
    public void A_classic_member_cannot_join_while_migration_is_disabled()
    {
        fixture.Settings = fixture.Settings with { Migration = MigrationPolicy.Disabled };
        fixture.Join("a");

        Assert.Equal(CoordinatorError.InconsistentGroupProtocol, Group.Call<GroupReply.Join>(GroupHarness.Join(protocols: Offer())).Error);
    }

    [Theory]
    [InlineData("00007FFFFFFFFFFFFFFF")]
    [InlineData("0000FFFFFFFEFFFFFFFF")]
    public void A_subscription_with_an_impossible_count_keeps_the_group_classic(string hex)
    {
        var joined = Group.Call<GroupReply.Join>(GroupHarness.Join(protocols: new GroupProtocol("range", Convert.FromHexString(hex))));
        Group.Call<GroupReply.Sync>(GroupHarness.Sync(joined.MemberId, 1));

        Assert.Equal(CoordinatorError.GroupIdNotFound, fixture.Join("a").Error);
        Assert.Equal(CoordinatorError.None, Beat(joined.MemberId, 1));
    }

    [Fact]
    public void An_empty_classic_group_becomes_a_consumer_group_and_keeps_its_offsets()
    {
        var member = Classic();
        Group.Call<GroupReply.Leave>(GroupHarness.Leave(new MemberIdentity(member, null)));
        Group.Call<GroupReply.CommitOffsets>(GroupHarness.Commit(7));

        Assert.Equal(2, fixture.Join("a").MemberEpoch);

        Assert.Equal(7, Group.Committed());
        Group.Reload();
        Assert.Single(fixture.Describe().Members);
    }

    [Fact]
    public void An_empty_consumer_group_becomes_a_classic_one_and_keeps_its_offsets()
    {
        fixture.Join("a");
        fixture.Beat("a", -1);
        Group.Call<GroupReply.CommitOffsets>(GroupHarness.Commit(7));

        Classic();

        Assert.Equal(GroupType.Classic, Group.Overview!.Type);
        Assert.Equal(7, Group.Committed());
        Assert.Equal(CoordinatorError.GroupIdNotFound, fixture.Beat("a", 2).Error);
    }

    [Fact]
    public void The_first_new_member_upgrades_a_live_group_and_its_members_keep_what_they_have()
    {
        var old = Classic("t:0,1,2,3");

        var joined = fixture.Join("a");

        Assert.Equal((CoordinatorError.None, 2, ""), (joined.Error, joined.MemberEpoch, fixture.Text(joined.Assignment)));
        Assert.Equal(["a", old], fixture.Describe().Members.Select(static member => member.MemberId).Order());
        Assert.Equal("t:0,1,2,3", fixture.Text(fixture.Describe().Members.Single(member => member.MemberId == old).Assignment));
        Assert.Equal(CoordinatorError.RebalanceInProgress, Beat(old, 1));
    }

    [Fact]
    public void An_old_member_is_assigned_to_by_joining_and_asking_again()
    {
        var old = Classic("t:0,1,2,3");
        fixture.Join("a");

        // Its consumer gives all up before it joins again, as those of the classic protocol do.
        var joined = Group.Call<GroupReply.Join>(GroupHarness.Join(old, protocols: Offer()));
        Assert.Equal((CoordinatorError.None, 2, "", 0), (joined.Error, joined.GenerationId, joined.LeaderId, joined.Members.Count));
        var synced = Group.Call<GroupReply.Sync>(GroupHarness.Sync(old, 2));

        Assert.Equal([new TopicPartition("t", 1), new TopicPartition("t", 3)], ConsumerAssignment.Read(synced.Assignment.Span, out _)!);
        Assert.Equal("t:0,2", fixture.Text(fixture.Beat("a", 2).Assignment));
        Assert.Equal(CoordinatorError.None, Beat(old, 2));
        Assert.Equal(CoordinatorError.IllegalGeneration, Beat(old, 1));
    }

    [Fact]
    public void An_old_member_that_does_not_join_again_in_time_is_removed()
    {
        var old = Classic("t:0,1,2,3");
        fixture.Join("a");
        Beat(old, 1);

        for (var i = 0; i < 10; i++)
        {
            fixture.Beat("a", 2);
            Beat(old, 1);
            Group.Advance(6_000);
        }

        Assert.Equal(CoordinatorError.UnknownMemberId, Beat(old, 1));
    }

    [Fact]
    public void A_group_whose_last_new_member_leaves_is_a_classic_one_again()
    {
        var old = Classic("t:0,1,2,3");
        fixture.Join("a");
        Group.Call<GroupReply.Join>(GroupHarness.Join(old, protocols: Offer()));
        Group.Call<GroupReply.Sync>(GroupHarness.Sync(old, 2));

        fixture.Beat("a", -1);

        Assert.Equal((GroupType.Classic, GroupState.PreparingRebalance), (Group.Overview!.Type, Group.Core.State));
        Assert.Equal(CoordinatorError.RebalanceInProgress, Beat(old, 2));
        var joined = Group.Call<GroupReply.Join>(GroupHarness.Join(old, protocols: Offer()));
        Assert.Equal((CoordinatorError.None, 3, old), (joined.Error, joined.GenerationId, joined.LeaderId));
        Group.Reload();
        Assert.Equal(1, Group.Core.MemberCount);
    }

    [Fact]
    public void A_member_that_had_not_heard_of_the_last_epoch_still_commits_before_it_joins_the_classic_group()
    {
        var old = Classic("t:0,1,2,3");
        fixture.Join("a");

        fixture.Beat("a", -1);

        Assert.Equal(2, Group.Core.Generation);
        Assert.Equal(CoordinatorError.RebalanceInProgress, Beat(old, 1));
        Assert.Equal(CoordinatorError.None, Group.CommitError(GroupHarness.Commit(7, old, 1)));
        Assert.Equal(3, Group.Call<GroupReply.Join>(GroupHarness.Join(old, protocols: Offer())).GenerationId);
        Assert.Equal(CoordinatorError.IllegalGeneration, Beat(old, 1));
    }

    [Fact]
    public void The_policy_says_what_may_change()
    {
        fixture.Settings = fixture.Settings with { Migration = MigrationPolicy.Downgrade };
        var old = Classic("t:0,1,2,3");
        Assert.Equal(CoordinatorError.GroupIdNotFound, fixture.Join("a").Error);

        fixture.Settings = fixture.Settings with { Migration = MigrationPolicy.Upgrade };
        Assert.Equal(CoordinatorError.None, fixture.Join("a").Error);
        fixture.Beat("a", -1);
        Assert.Equal(GroupType.Consumer, Group.Overview!.Type);
        Assert.Equal(old, Assert.Single(fixture.Describe().Members).MemberId);
    }

    [Fact]
    public void A_classic_member_joins_a_consumer_group()
    {
        fixture.Join("a");

        var first = Group.Call<GroupReply.Join>(GroupHarness.Join(requireKnown: true, protocols: Offer()));
        Assert.Equal(CoordinatorError.MemberIdRequired, first.Error);
        var joined = Group.Call<GroupReply.Join>(GroupHarness.Join(first.MemberId, requireKnown: true, protocols: Offer()));

        Assert.Equal((CoordinatorError.None, 3), (joined.Error, joined.GenerationId));
        Assert.Equal(CoordinatorError.InconsistentGroupProtocol, Group.Call<GroupReply.Join>(GroupHarness.Join(type: "connect", protocols: Offer())).Error);
        Assert.Equal(CoordinatorError.UnknownMemberId, Beat("a", 2));
    }

    [Fact]
    public void A_group_that_an_application_assigns_by_itself_is_not_upgraded()
    {
        Group.StableGroup(1); // its assignment is none of a consumer

        Assert.Equal(CoordinatorError.GroupIdNotFound, fixture.Join("a").Error);
    }

    [Fact]
    public void Who_waits_for_the_old_protocol_when_the_group_changes_is_sent_to_join_again()
    {
        var old = Classic("t:0,1,2,3");
        Group.Call<GroupReply.Join>(GroupHarness.Join(old, protocols: Offer()));
        var waiting = Group.Send(GroupHarness.Sync(old, 2));
        Group.HoldWrites = true;

        var joining = Group.Send(ConsumerFixture.Request("a", 0, ["t"], owned: fixture.Set(""), rebalanceMs: 1_000));
        var beating = Group.Send(GroupHarness.Beat(old, 2));
        Assert.Null(Group.Reply<GroupReply.Heartbeat>(beating));
        Group.CompleteHeld();

        Assert.NotNull(Group.Reply<GroupReply.Sync>(waiting));
        Assert.NotNull(Group.Reply<ConsumerHeartbeatReply>(joining));
        Assert.NotNull(Group.Reply<GroupReply.Heartbeat>(beating));
    }

    [Theory]
    [InlineData(WriteOutcome.Unavailable)]
    [InlineData(WriteOutcome.TooLarge)]
    public void A_group_that_cannot_be_upgraded_stays_as_it_is_and_does_not_try_again_by_itself(WriteOutcome outcome)
    {
        var old = Classic("t:0,1,2,3");
        Group.HoldWrites = true;
        var joining = Group.Send(ConsumerFixture.Request("a", 0, ["t"], owned: fixture.Set(""), rebalanceMs: 1_000));
        var beating = Group.Send(GroupHarness.Beat(old, 1));

        Group.Complete(Group.Held.Dequeue(), outcome);

        Assert.Empty(Group.Held);
        Assert.NotEqual(CoordinatorError.None, Group.Reply<ConsumerHeartbeatReply>(joining)!.Error);
        Assert.Equal(CoordinatorError.None, Group.Reply<GroupReply.Heartbeat>(beating)!.Error);
        Assert.Equal(GroupType.Classic, Group.Overview!.Type);
    }

    [Fact]
    public void An_empty_consumer_group_that_cannot_become_a_classic_one_says_so_to_who_joins()
    {
        fixture.Join("a");
        fixture.Beat("a", -1);
        Group.HoldWrites = true;
        var joining = Group.Send(GroupHarness.Join(protocols: Offer()));

        Group.Complete(Group.Held.Dequeue(), WriteOutcome.Unavailable);

        Assert.Empty(Group.Held);
        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, Group.Reply<GroupReply.Join>(joining)!.Error);
    }

    private static GroupProtocol Offer() => new("range", GroupHarness.Subscription("t"));

    private CoordinatorError Beat(string memberId, int generation) => Group.Call<GroupReply.Heartbeat>(GroupHarness.Beat(memberId, generation)).Error;

    /// <summary>A classic group of one consumer that has these partitions.</summary>
    private string Classic(string assigned = "")
    {
        var joined = Group.Call<GroupReply.Join>(GroupHarness.Join(protocols: Offer()));
        var partitions = fixture.Set(assigned).GroupBy(partition => fixture.Topics.Find(partition.TopicId)!.Name, static partition => partition.Partition);
        Group.Call<GroupReply.Sync>(token => new GroupRequest.Sync(token, joined.GenerationId, joined.MemberId, null, null, null,
            new Dictionary<string, ReadOnlyMemory<byte>> { [joined.MemberId] = ConsumerAssignment.Write(0, partitions) }));
        return joined.MemberId;
    }
}
