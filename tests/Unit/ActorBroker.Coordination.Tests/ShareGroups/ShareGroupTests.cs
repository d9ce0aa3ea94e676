using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Coordination.Tests.ConsumerGroups;
using ActorBroker.Coordination.Tests.Groups;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Coordination.Tests.ShareGroups;

/// <summary>Members of share groups and their partitions (KIP-932).</summary>
public class ShareGroupTests
{
    private readonly TestCatalog topics = new();
    private readonly GroupHarness group;

    public ShareGroupTests()
    {
        topics.Set("t", 2);
        var config = ShareGroupConfig.From(ImmutableDictionary<string, string>.Empty, new BrokerOptions());
        group = new GroupHarness(null, new ShareGroupKind(new ShareGroupSettings(_ => config) { MaxSize = 2 }, topics));
    }

    [Fact]
    public void The_assignment_epoch_follows_when_the_last_member_leaves()
    {
        Join("a");
        Beat("a", -1);

        Assert.Equal(3, Describe().AssignmentEpoch);
    }

    [Fact]
    public void A_member_gets_partitions_when_their_states_have_begun()
    {
        Assert.Equal((2, ""), Told(Join("a")));
        Begin();
        group.Advance(5_000);
        Assert.Equal((3, "t:0,1"), Told(Beat("a", 2)));
        Assert.Null(Beat("a", 3).Assignment);
        Assert.Equal((GroupState.Stable, GroupType.Share), (group.Overview!.State, group.Overview.Type));
    }

    [Fact]
    public void Who_waits_for_the_first_partitions_is_to_ask_again_soon_and_rarely_when_it_has_them()
    {
        Assert.Equal(200, Join("a").IntervalMs);
        Begin();
        group.Advance(1_000);
        Assert.Equal((3, "t:0,1"), Told(Beat("a", 2)));
        group.Advance(20_000);
        group.Advance(Beat("a", 3).IntervalMs); // its own moment in the interval
        Assert.Equal(5_000, Beat("a", 3).IntervalMs);
    }

    [Fact]
    public void Members_share_partitions_when_there_are_too_few()
    {
        topics.Set("t", 1);
        Join("a");
        Begin();
        group.Advance(5_000);
        Beat("a", 2);
        Join("b");
        group.Advance(1_000);
        Assert.Equal((4, "t:0"), Told(Beat("b", 3)));
        Assert.Equal(4, Beat("a", 3).MemberEpoch);
        Assert.Equal(["t:0", "t:0"], Describe().Members.Select(member => Text(member.Assigned)));
        Assert.Equal(CoordinatorError.GroupMaxSizeReached, Join("c").Error);
    }

    [Fact]
    public void Who_is_silent_or_leaves_is_no_member_any_more()
    {
        Join("a");
        Join("b");
        Assert.Equal(-1, Call<ShareGroupReply.MemberHeartbeat>(Heartbeat("a", -1)).MemberEpoch);
        Assert.Equal(CoordinatorError.UnknownMemberId, Beat("a", 2).Error);
        group.Advance(45_000);
        Assert.Equal(CoordinatorError.UnknownMemberId, Beat("b", 2).Error);
        Assert.Equal(GroupState.Empty, group.Overview!.State);
    }

    [Fact]
    public void Only_the_epoch_that_a_member_was_told_last_and_the_one_before_are_taken()
    {
        Join("a");
        Begin();
        group.Advance(5_000);
        Beat("a", 2);
        Assert.Equal(CoordinatorError.FencedMemberEpoch, Beat("a", 4).Error);
        Assert.Equal((3, "t:0,1"), Told(Beat("a", 2))); // the answer was lost
        Assert.Equal(CoordinatorError.FencedMemberEpoch, Beat("a", 1).Error);
    }

    [Fact]
    public void The_next_coordinator_knows_the_group_and_goes_on_to_begin_states()
    {
        Join("a");
        group.Tasks.Clear();
        group.Reload();
        Beat("a", 2);
        Begin();
        group.Advance(5_000);
        Assert.Equal((3, "t:0,1"), Told(Beat("a", 2)));
        group.Reload();
        Assert.Equal("t:0,1", Text(Assert.Single(Describe().Members).Assigned));
    }

    [Fact]
    public void A_coordinator_whose_clock_is_behind_assigns_all_the_same()
    {
        topics.Set("t", 1);
        Join("a");
        Begin();
        group.Advance(5_000);
        Beat("a", 2);
        group.Reload(behindMs: 500_000);
        Assert.Equal((4, "t:0"), Told(Join("b")));
    }

    [Fact]
    public void Partitions_that_are_added_are_read_too_and_those_of_deleted_topics_are_not()
    {
        Join("a", "t", "u");
        Begin();
        group.Advance(5_000);
        Beat("a", 2);
        topics.Set("t", 3);
        Beat("a", 3);
        Begin();
        group.Advance(5_000);
        Assert.Equal("t:0,1,2", Text(Beat("a", 3).Assignment));
        topics.Set("u", 1);
        topics.Delete("t");
        Beat("a", Describe().Members[0].Epoch);
        Begin();
        group.Advance(5_000);
        Assert.Equal("u:0", Text(Beat("a", Describe().Members[0].Epoch).Assignment));
    }

    [Fact]
    public void Administrators_begin_partitions_anew_only_while_there_are_no_members()
    {
        Join("a");
        Begin();
        Assert.Equal(CoordinatorError.NonEmptyGroup, Call<ShareGroupReply.States>(static token => new ShareGroupRequest.Reset(token)).Error);
        Call<ShareGroupReply.MemberHeartbeat>(Heartbeat("a", -1));
        var epoch = Describe().Epoch;
        Assert.Equal(epoch + 1, Call<ShareGroupReply.States>(static token => new ShareGroupRequest.Reset(token)).StateEpoch);
        Assert.Equal("t:0,1", Text(Call<ShareGroupReply.States>(static token => new ShareGroupRequest.EndStates(token, null)).Partitions));
        Assert.Empty(Describe().States.Begun);
        Call<ShareGroupReply.Done>(token => new ShareGroupRequest.Ended(token, new HashSet<TopicId> { topics.Find("t")!.Id }));
        Assert.Equal(CoordinatorError.None, group.Call<GroupReply.Delete>(static token => new GroupRequest.Delete(token)).Error);
        Assert.True(group.IsRemoved);
    }

    [Fact]
    public void A_group_without_members_stays_and_takes_no_members_of_other_types()
    {
        Join("a");
        Begin();
        Call<ShareGroupReply.MemberHeartbeat>(Heartbeat("a", -1));
        group.Step(new CoordinatorEvent.Sweep());
        Assert.False(group.IsRemoved);
        Assert.Equal(CoordinatorError.InconsistentGroupProtocol, group.Call<GroupReply.Join>(GroupHarness.Join()).Error);
        Assert.Equal(CoordinatorError.GroupIdNotFound, group.CommitError(GroupHarness.Commit(3)));
        Assert.Equal("t:0,1", Text(Describe().States.Begun));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_group_id_with_offsets_does_not_become_a_share_group(bool isInFlight, bool isTransactional)
    {
        ProducerIdentity? producer = isTransactional ? new ProducerIdentity(new ProducerId(1), new ProducerEpoch(0)) : null;
        group.HoldWrites = isInFlight;
        group.Send(token => (GroupRequest.CommitOffsets)GroupHarness.Commit(40)(token) with { Transaction = producer });

        Assert.Equal(CoordinatorError.GroupIdNotFound, Join("a").Error);
        Assert.Equal(CoordinatorError.GroupIdNotFound, Call<ShareGroupReply.States>(token => new ShareGroupRequest.Reset(token)).Error);

        group.CompleteHeld();
        Assert.Equal(CoordinatorError.None, group.CommitError(GroupHarness.Commit(41)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_added_partitions_start_at_offset_zero(bool reloads)
    {
        Join("a");
        Assert.Equal([(0, -1), (1, -1)], TakeStartOffsets());
        group.Step(new ShareStatesBegun(PartitionSet.Of([new TopicIdPartition(topics.Find("t")!.Id, 0)])));
        group.Advance(30_000);
        if (reloads)
        {
            group.Reload();
        }

        topics.Set("t", 3);
        Join("a");

        Assert.Equal([(1, -1), (2, 0)], TakeStartOffsets());
    }

    [Fact]
    public void A_retried_initialization_keeps_its_state_epoch()
    {
        Join("a");
        var first = Assert.IsType<BeginShareStates>(Assert.Single(group.Tasks));
        group.Tasks.Clear();
        Join("b");
        group.Advance(30_000);

        Join("a");

        Assert.True(Describe().Epoch > first.StateEpoch);
        Assert.Equal(first.StateEpoch, Assert.IsType<BeginShareStates>(Assert.Single(group.Tasks)).StateEpoch);
    }

    [Fact]
    public void Initialization_after_deleting_offsets_uses_a_higher_state_epoch()
    {
        Join("a");
        var first = Assert.IsType<BeginShareStates>(Assert.Single(group.Tasks));
        Begin();
        Beat("a", -1);
        group.Send(token => new ShareGroupRequest.EndStates(token, null));

        Join("a");

        Assert.True(Assert.IsType<BeginShareStates>(Assert.Single(group.Tasks)).StateEpoch > first.StateEpoch);
    }

    [Fact]
    public void Partitions_that_a_reset_omits_follow_the_reset_policy()
    {
        var id = topics.Find("t")!.Id;
        group.Send(token => new ShareGroupRequest.Reset(token));
        group.Send(token => new ShareGroupRequest.Begun(
            token, PartitionSet.Of([new TopicIdPartition(id, 0)]), ImmutableDictionary<TopicId, string>.Empty.Add(id, "t")));

        Join("a");

        Assert.Equal([(1, -1)], TakeStartOffsets());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_empty_group_forgets_a_deleted_topic_even_if_its_name_is_reused(bool isNotified)
    {
        topics.Set("u", 1);
        Join("a", "t", "u");
        Begin();
        Beat("a", -1);
        topics.Delete("t");
        topics.Set("t", 1);
        Assert.Equal("u:0", Text(Describe().States.Begun));

        group.Step(isNotified ? new CoordinatorEvent.TopicsDeleted(new HashSet<string> { "t" }) : new CoordinatorEvent.Sweep());

        Assert.Equal(["u"], group.Log.OfType<ShareGroupRecord.States>().Last().Value!.Names.Values);
    }

    [Fact]
    public void It_is_explained_who_was_not_told_yet_and_what_cannot_be_read()
    {
        Join("a");
        Assert.StartsWith("The group's share state for t-0, t-1 cannot be stored yet", Explain().Obstacle);
        Begin();
        group.Advance(5_000);
        Join("b");

        var told = Explain();

        Assert.Equal((GroupType.Share, GroupState.Reconciling, null), (told.Type, told.State, told.Obstacle));
        Assert.Equal(
            [("a", MissingStep.Heartbeat, group.NowMs - 5_000, group.NowMs + 40_000), ("b", MissingStep.None, group.NowMs, null)],
            told.Members.Select(static member => (member.MemberId, member.Missing, member.HeardOfMs!.Value, member.MissingUntilMs)));
        Assert.Equal((RebalanceCause.MemberJoined, null), (told.Rebalances[0].Cause, told.Rebalances[0].EndedMs));
        Assert.Equal(["b"], told.Rebalances[0].MemberIds);

        group.Advance(1_000);
        Beat("a", 2);
        Assert.Equal((GroupState.Stable, (long?)group.NowMs), (Explain().State, Explain().Rebalances[0].EndedMs));
    }

    private List<(int Partition, long Offset)> TakeStartOffsets()
    {
        var starts = group.Tasks.Cast<BeginShareStates>()
            .SelectMany(static task => task.Partitions.Select(partition => (partition.Partition, task.StartOffsetOf(partition).Value)))
            .Order()
            .ToList();
        group.Tasks.Clear();
        return starts;
    }

    private GroupExplanation Explain() => Call<GroupReply.Explain>(static token => new GroupRequest.Explain(token)).Explanation!;

    private static Func<RequestToken, GroupRequest> Heartbeat(string memberId, int epoch, params string[]? names) =>
        token => new ShareGroupRequest.MemberHeartbeat(token, memberId, epoch, null, names is { Length: > 0 } ? names : null, "client", "/127.0.0.1");

    private ShareGroupReply.MemberHeartbeat Join(string memberId, params string[] names) => Call<ShareGroupReply.MemberHeartbeat>(Heartbeat(memberId, 0, names.Length == 0 ? ["t"] : names));

    private ShareGroupReply.MemberHeartbeat Beat(string memberId, int epoch) => Call<ShareGroupReply.MemberHeartbeat>(Heartbeat(memberId, epoch));

    private ShareGroupDescription Describe() => Call<ShareGroupReply.DescribeGroup>(static token => new ShareGroupRequest.DescribeGroup(token)).Group!;

    private T Call<T>(Func<RequestToken, GroupRequest> request)
        where T : GroupReply => group.Call<T>(request);

    /// <summary>Does what the group asked for.</summary>
    private void Begin()
    {
        while (group.Tasks.TryDequeue(out var task))
        {
            group.Step(new ShareStatesBegun(Assert.IsType<BeginShareStates>(task).Partitions));
        }
    }

    private (int Epoch, string? Partitions) Told(ShareGroupReply.MemberHeartbeat reply) => (reply.MemberEpoch, Text(reply.Assignment));

    private string? Text(PartitionSet? partitions) =>
        partitions is null ? null : string.Join(' ', partitions.Topics.Select(topic => $"{topics.Find(topic)?.Name}:{string.Join(',', partitions[topic])}").Order());
}
