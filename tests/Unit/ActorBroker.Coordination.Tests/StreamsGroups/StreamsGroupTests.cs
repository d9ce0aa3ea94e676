using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Coordination.Tests.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.StreamsGroups;

/// <summary>Members of streams groups and their tasks (KIP-1071).</summary>
public sealed class StreamsGroupTests : StreamsFixture
{
    [Fact]
    public void The_group_waits_for_more_members_before_anybody_has_tasks()
    {
        Settings = new StreamsGroupSettings();
        var first = Join("a");
        Assert.Equal((1, " / "), Told(first));
        Assert.Equal((StreamsStatusCode.AssignmentDelayed, 200), (Assert.Single(first.Status).Code, first.HeartbeatIntervalMs));
        Join("b");
        Assert.Equal(GroupState.Assigning, State);
        Group.Advance(3_000);
        Assert.Equal((3, "0_0 0_2 / "), Told(Beat("a", 1)));
        Assert.Equal((3, "0_1 0_3 / "), Told(Beat("b", 1)));
        Assert.Equal(GroupState.Stable, State);
    }

    [Fact]
    public void A_member_gives_up_tasks_before_another_gets_them()
    {
        Assert.Equal((2, "0_0 0_1 0_2 0_3 / "), Told(Join("a")));
        Assert.Equal((3, " / "), Told(Join("b")));
        var (epoch, kept) = Told(Beat("a", 2));
        Assert.Equal((2, "0_0 0_1 / "), (epoch, kept));
        Assert.Null(Beat("b", 3).Tasks);
        Assert.Equal((3, null), Told(Beat("a", 2, [0, 1])));
        Assert.Equal((3, "0_2 0_3 / "), Told(Beat("b", 3)));
        Assert.Equal(GroupState.Stable, State);
    }

    [Fact]
    public void Who_gives_up_tasks_is_awaited_by_who_gets_them()
    {
        Join("a");
        Join("b");
        Group.Advance(1_000);
        Beat("a", 2);

        var told = Explain();

        var (a, b) = (told.Members[0], told.Members[1]);
        Assert.Equal((MissingStep.GiveUp, (long?)Group.NowMs, (long?)(Group.NowMs + 60_000)), (a.Missing, a.HeardOfMs, a.MissingUntilMs));
        Assert.Equal([2, 3], a.GivesUp[Topics.Find("in")!.Id]);
        Assert.Equal((MissingStep.None, Group.NowMs - 1_000), (b.Missing, b.HeardOfMs));
        Assert.Equal(["a"], b.WaitsFor);
        Assert.Equal((GroupState.Reconciling, RebalanceCause.MemberJoined, null), (told.State, told.Rebalances[0].Cause, told.Rebalances[0].EndedMs));
    }

    [Fact]
    public void The_topics_that_an_application_waits_for_are_named()
    {
        Topics.Delete("in");
        Join("a");

        Assert.Equal(GroupState.NotReady, Explain().State);
        Assert.Contains("in", Explain().Obstacle);
    }

    [Fact]
    public void Assignments_keep_their_distance()
    {
        Join("a");
        Settings = Settings with { AssignmentIntervalMs = 1_000 };
        Assert.Equal(StreamsStatusCode.AssignmentDelayed, Assert.Single(Join("b").Status).Code);
        Group.Advance(1_000);
        Assert.Equal((3, null), Told(Beat("b", 2)));
        Assert.Equal("0_0 0_1 / ", Told(Beat("a", 2)).Tasks);
    }

    [Fact]
    public void State_is_kept_ready_in_other_processes_only()
    {
        Settings = Settings with { StandbyReplicas = 1 };
        Assert.Equal("0_0 0_1 0_2 0_3 / ", Told(Join("a", "one")).Tasks);
        Join("b", "one");
        Assert.All(Describe().Members, static member => Assert.Empty(member.Target.Standby));
        Join("c", "two");
        var members = Describe().Members;
        Assert.Equal(4, members.Sum(static member => member.Target.Standby.Count));
        foreach (var process in members.GroupBy(static member => member.Details.ProcessId))
        {
            var tasks = process.SelectMany(static member => member.Target.All).ToList();
            Assert.Equal(tasks.Distinct(), tasks);
        }

        Settings = Settings with { StandbyReplicas = 0 };
        var epoch = Describe().Epoch;
        Beat("c", members[2].Epoch);
        Assert.Equal(epoch + 1, Describe().Epoch);
        Assert.All(Describe().Members, static member => Assert.Empty(member.Target.Standby));
    }

    [Fact]
    public void Only_the_epoch_that_a_member_was_told_last_and_the_one_before_are_taken()
    {
        Join("a");
        Join("b");
        Beat("a", 2);
        Beat("a", 2, [0, 1]); // the answer, epoch 3, is lost
        Assert.Equal((3, null), Told(Beat("a", 2, [0, 1])));
        Assert.Equal(CoordinatorError.FencedMemberEpoch, Beat("a", 2).Error);
        Assert.Equal(CoordinatorError.FencedMemberEpoch, Beat("a", 2, [0, 1, 2]).Error);
        Assert.Equal(CoordinatorError.FencedMemberEpoch, Beat("a", 4).Error);
        Assert.Equal(CoordinatorError.UnknownMemberId, Beat("c", 3).Error);
        Settings = Settings with { MaxSize = 2 };
        Assert.Equal(CoordinatorError.GroupMaxSizeReached, Join("c").Error);
    }

    [Fact]
    public void Who_is_silent_or_keeps_what_others_are_to_have_is_no_member_any_more()
    {
        Join("a");
        Join("b");
        Beat("a", 2); // has to give up two tasks within a minute
        for (var i = 0; i < 5; i++)
        {
            Group.Advance(14_000);
            Beat("a", 2, [0, 1, 2, 3]);
        }

        Assert.Empty(Describe().Members);
        Assert.Equal(GroupState.Empty, State);
    }

    [Fact]
    public void The_topology_of_a_group_stays_and_older_members_may_join()
    {
        Join("a");
        Assert.Equal(CoordinatorError.InvalidRequest, Join("b", topology: Topology with { Epoch = 2 }).Error);
        Assert.Equal(CoordinatorError.InvalidRequest, Join("b", topology: new StreamsTopology(1, [Part("0", ["in"])])).Error);
        Assert.Equal(StreamsStatusCode.StaleTopology, Assert.Single(Join("b", topology: Topology with { Epoch = 0 }).Status).Code);
        Assert.Equal(["a", "b"], Describe().Members.Select(static member => member.MemberId));
    }

    [Fact]
    public void All_are_told_to_stop_until_nobody_is_left()
    {
        Join("a");
        Join("b");
        Beat("b", 3, isShutdown: true);
        Assert.Equal(StreamsStatusCode.ShutdownApplication, Assert.Single(Beat("a", 2).Status).Code);
        Assert.Equal(-1, Beat("a", -1).MemberEpoch);
        Beat("b", -1);
        Assert.Empty(Join("c").Status);
    }

    [Fact]
    public void Tasks_follow_the_topics()
    {
        Topics.Delete("in");
        var reply = Join("a");
        Assert.Equal(StreamsStatusCode.MissingSourceTopics, Assert.Single(reply.Status).Code);
        Assert.Equal((" / ", GroupState.NotReady), (Told(reply).Tasks, State));
        Topics.Set("in", 4);
        Assert.Equal((3, "0_0 0_1 0_2 0_3 / "), Told(Beat("a", 2)));
        Topics.Set("in", 5);
        Assert.Equal(StreamsStatusCode.IncorrectlyPartitionedTopics, Assert.Single(Beat("a", 3).Status).Code);
        Assert.Equal(GroupState.NotReady, State);
    }

    [Fact]
    public void Topics_of_the_application_are_asked_for_until_they_are_there()
    {
        Topics.Delete("state");
        Assert.Equal([Own("state", 4)], Join("a").MissingTopics);
        Assert.Equal([Own("state", 4)], Beat("a", 2).MissingTopics);
        Topics.Set("state", 4);
        var reply = Beat("a", 2);
        Assert.Empty(reply.MissingTopics);
        Assert.Equal("0_0 0_1 0_2 0_3 / ", Told(reply).Tasks);
        Assert.Equal(4, Assert.Single(Assert.Single(Describe().Topology!.Subtopologies).ChangelogTopics).Partitions);
    }

    [Fact]
    public void Members_learn_where_the_state_of_others_is()
    {
        Join("a", endpoint: new StreamsEndpoint("a", 1));
        var known = Join("b", endpoint: new StreamsEndpoint("b", 2)).EndpointEpoch;
        Assert.Null(Beat("b", 3, endpointEpoch: known).Endpoints);
        Beat("a", 2);
        var reply = Beat("b", 3, endpointEpoch: known);
        Assert.Equal(known + 1, reply.EndpointEpoch);
        Assert.Equal([0, 1], Assert.Single(reply.Endpoints![0].Active).Value);
    }

    [Fact]
    public void The_next_coordinator_knows_the_group()
    {
        Join("a");
        Join("b");
        Beat("a", 2);
        Group.Reload();
        Assert.Equal((3, null), Told(Beat("a", 2, [0, 1])));
        Assert.Equal((3, "0_2 0_3 / "), Told(Beat("b", 3)));
        Group.Advance(45_000);
        Assert.Equal(GroupState.Empty, State);
    }

    [Fact]
    public void A_member_commits_what_it_has_processed_in_the_epoch_in_which_it_had_it()
    {
        Join("a");
        Join("b");
        Beat("a", 2);
        Beat("a", 2, [0, 1]);
        Beat("b", 3);
        Assert.Equal(CoordinatorError.None, Commit("a", 3, 0));
        Assert.Equal(CoordinatorError.None, Commit("a", 2, 1));
        Assert.Equal(CoordinatorError.StaleMemberEpoch, Commit("a", 2, 2));
        Assert.Equal(CoordinatorError.StaleMemberEpoch, Commit("a", 4, 0));
        Assert.Equal(CoordinatorError.UnknownMemberId, Commit("c", 3, 0));
        Assert.Equal(CoordinatorError.UnsupportedVersion, Group.CommitError(GroupHarness.Commit(1, "a", 3, "in")));
        Assert.Equal(CoordinatorError.GroupSubscribedToTopic, DeleteOffsets());
        Assert.Equal(CoordinatorError.NonEmptyGroup, Group.Call<GroupReply.Delete>(static token => new GroupRequest.Delete(token)).Error);
        Beat("a", -1);
        Beat("b", -1);
        Assert.Equal(CoordinatorError.None, DeleteOffsets());
        Assert.Equal(CoordinatorError.None, Group.Call<GroupReply.Delete>(static token => new GroupRequest.Delete(token)).Error);
        Assert.True(Group.IsRemoved);
    }

    [Fact]
    public void An_empty_group_becomes_what_its_next_member_wants()
    {
        Join("a");
        Assert.Equal(CoordinatorError.InconsistentGroupProtocol, Group.Call<GroupReply.Join>(GroupHarness.Join()).Error);
        Beat("a", -1);
        var classic = Group.Call<GroupReply.Join>(GroupHarness.Join());
        Assert.Equal((CoordinatorError.None, GroupType.Classic), (classic.Error, Group.Overview!.Type));
        Assert.Equal(CoordinatorError.GroupIdNotFound, Join("a").Error);
        Group.Call<GroupReply.Leave>(GroupHarness.Leave(new MemberIdentity(classic.MemberId, null)));
        Assert.Equal("0_0 0_1 0_2 0_3 / ", Told(Join("a")).Tasks);
    }

    private CoordinatorError Commit(string memberId, int epoch, int partition) => Group.CommitError(token => new GroupRequest.CommitOffsets(
        token, epoch, memberId, null, null, [new OffsetToCommit(new TopicPartition("in", partition), new Offset(5), new LeaderEpoch(0), null)]) { KnowsMemberEpochs = true });

    private CoordinatorError DeleteOffsets() => Assert.Single(Group.Call<GroupReply.DeleteOffsets>(static token => new GroupRequest.DeleteOffsets(token, [new TopicPartition("in", 0)])).Errors);
}
