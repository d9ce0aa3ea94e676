using ActorBroker.Coordination.Groups;
using ActorBroker.Model;
using static ActorBroker.Coordination.Tests.Groups.GroupHarness;

namespace ActorBroker.Coordination.Tests.Groups;

public sealed class OffsetTests
{
    private static readonly ProducerIdentity Producer = new(new ProducerId(7), new ProducerEpoch(0));

    private static readonly ProducerIdentity Other = new(new ProducerId(8), new ProducerEpoch(0));

    private readonly GroupHarness group = new();

    [Fact]
    public void An_offset_is_true_once_its_record_is_committed()
    {
        group.HoldWrites = true;
        var commit = group.Send(Commit(42, metadata: "m"));
        Assert.Null(group.Reply<GroupReply.CommitOffsets>(commit));
        Assert.Equal(-1, group.Committed());

        group.CompleteHeld();

        Assert.Equal([CoordinatorError.None], group.Reply<GroupReply.CommitOffsets>(commit)!.Errors);
        var fetched = Assert.Single(group.Call<GroupReply.FetchOffsets>(token => new GroupRequest.FetchOffsets(token, null)).Offsets);
        Assert.Equal(new FetchedOffset(new TopicPartition("t", 0), new Offset(42), new LeaderEpoch(3), "m"), fetched);
    }

    [Fact]
    public void An_offset_of_a_transaction_is_unstable_from_the_moment_that_it_is_written()
    {
        group.Send(Commit(1));
        group.HoldWrites = true;
        group.Send(CommitIn(Producer, 2));
        Assert.Equal((CoordinatorError.UnstableOffset, -1), FetchStable());

        group.CompleteHeld();
        Assert.Equal((CoordinatorError.UnstableOffset, -1), FetchStable());
        Assert.Equal(1, group.Committed());

        group.Step(new CoordinatorEvent.TransactionEnded(Producer.Id, IsCommit: true));
        Assert.Equal((CoordinatorError.None, 2), FetchStable());
    }

    [Fact]
    public void A_transaction_that_ends_late_does_not_undo_what_was_committed_after_its_offsets()
    {
        group.Send(CommitIn(Producer, 1));
        group.Send(CommitIn(Other, 3));
        group.Send(Commit(2));
        group.Send(CommitIn(Other, 4));

        group.Step(new CoordinatorEvent.TransactionEnded(Producer.Id, IsCommit: true));
        Assert.Equal(2, group.Committed());

        group.Step(new CoordinatorEvent.TransactionEnded(Other.Id, IsCommit: true));
        Assert.Equal(4, group.Committed());
        group.Send(Commit(0));
        Assert.Equal(0, group.Committed());
    }

    [Fact]
    public void A_deletion_takes_offsets_of_open_transactions_along()
    {
        group.Send(CommitIn(Producer, 1));
        group.Call<GroupReply.DeleteOffsets>(token => new GroupRequest.DeleteOffsets(token, [new TopicPartition("t", 0)]));

        group.Step(new CoordinatorEvent.TransactionEnded(Producer.Id, IsCommit: true));

        Assert.Equal(-1, group.Committed());
    }

    [Theory]
    [InlineData(WriteOutcome.Unavailable, CoordinatorError.CoordinatorNotAvailable)]
    [InlineData(WriteOutcome.Undecided, CoordinatorError.CoordinatorNotAvailable)]
    [InlineData(WriteOutcome.NotLeader, CoordinatorError.NotCoordinator)]
    [InlineData(WriteOutcome.TimedOut, CoordinatorError.CoordinatorNotAvailable)]
    [InlineData(WriteOutcome.TooLarge, CoordinatorError.InvalidCommitOffsetSize)]
    [InlineData(WriteOutcome.Failed, CoordinatorError.UnknownServerError)]
    public void An_offset_that_cannot_be_written_stays_as_it_was(WriteOutcome outcome, CoordinatorError error)
    {
        group.Send(Commit(1));
        group.HoldWrites = true;
        var commit = group.Send(Commit(2));

        group.CompleteHeld(outcome);

        Assert.Equal([error], group.Reply<GroupReply.CommitOffsets>(commit)!.Errors);
        Assert.Equal(1, group.Committed());
    }

    [Fact]
    public void Commits_in_another_order_than_the_logs_are_a_mistake_of_the_shell()
    {
        group.HoldWrites = true;
        group.Send(Commit(1));
        group.Send(Commit(2));

        var error = Assert.ThrowsAny<InvalidOperationException>(() => group.Complete(group.Held.Last(), WriteOutcome.Written));

        Assert.Equal("InvariantViolationException", error.GetType().Name);
    }

    [Fact]
    public void Long_metadata_is_refused_for_its_partition_only()
    {
        var errors = group.Call<GroupReply.CommitOffsets>(token => new GroupRequest.CommitOffsets(token, -1, "", null, null,
        [
            new OffsetToCommit(new TopicPartition("t", 0), new Offset(1), LeaderEpoch.Unknown, new string('x', 4097)),
            new OffsetToCommit(new TopicPartition("t", 1), new Offset(2), LeaderEpoch.Unknown, new string('x', 4096)),
        ])).Errors;

        Assert.Equal([CoordinatorError.OffsetMetadataTooLarge, CoordinatorError.None], errors);
        Assert.Equal(2, group.Committed(partition: 1));
    }

    [Fact]
    public void A_member_commits_in_its_own_generation_only()
    {
        var id = group.StableGroup(1)[0];

        Assert.Equal(CoordinatorError.None, group.CommitError(Commit(1, id, 1)));
        Assert.Equal(CoordinatorError.IllegalGeneration, group.CommitError(Commit(2, id, 0)));
        Assert.Equal(CoordinatorError.UnknownMemberId, group.CommitError(Commit(2, "who", 1)));
        Assert.Equal(CoordinatorError.UnknownMemberId, group.CommitError(Commit(2)));
        Assert.Equal(1, group.Committed());
    }

    [Fact]
    public void The_old_generation_may_commit_while_joining_but_not_while_the_new_one_syncs()
    {
        var ids = group.StableGroup(2);
        group.Send(Join(ids[0]));
        Assert.Equal(CoordinatorError.None, group.CommitError(Commit(1, ids[1], 2)));

        group.Send(Join(ids[1]));

        Assert.Equal(CoordinatorError.RebalanceInProgress, group.CommitError(Commit(2, ids[1], 3)));
    }

    [Fact]
    public void Committed_offsets_of_a_simple_consumer_expire_after_the_retention()
    {
        group.Send(Commit(1));
        group.Advance(group.Settings.OffsetsRetentionMs - 1);
        group.Step(new CoordinatorEvent.Sweep());
        Assert.Equal(1, group.Committed());

        group.Advance(1);
        group.Step(new CoordinatorEvent.Sweep());

        Assert.True(group.IsRemoved);
        Assert.IsType<GroupRecord.OffsetTombstone>(group.Log[^1]);
    }

    [Fact]
    public void A_retention_stated_by_the_client_wins()
    {
        group.Send(Commit(1, retentionMs: 1_000));
        group.Send(Commit(2, partition: 1));
        group.Advance(1_000);
        group.Step(new CoordinatorEvent.Sweep());

        Assert.Equal(-1, group.Committed());
        Assert.Equal(2, group.Committed(partition: 1));
        Assert.False(group.IsRemoved);
    }

    [Fact]
    public void The_retention_starts_when_the_last_member_left()
    {
        var id = group.StableGroup(1)[0];
        group.Send(Commit(1, id, 1));
        group.Advance(5_000);
        group.Send(Leave(new MemberIdentity(id, null)));
        group.Advance(group.Settings.OffsetsRetentionMs - 1);
        group.Step(new CoordinatorEvent.Sweep());
        Assert.Equal(1, group.Committed());

        group.Advance(1);
        group.Step(new CoordinatorEvent.Sweep());

        Assert.True(group.IsRemoved);
        Assert.IsType<GroupRecord.MetadataTombstone>(group.Log[^1]);
        Assert.Equal(GroupState.Dead, group.Core.State);
    }

    [Fact]
    public void In_an_active_group_only_offsets_of_topics_it_left_expire()
    {
        var id = group.StableGroup(1)[0];
        group.Send(Commit(1, id, 1, topic: "t"));
        group.Send(Commit(2, id, 1, topic: "former"));
        for (long ms = 0; ms < group.Settings.OffsetsRetentionMs; ms += 5_000_000)
        {
            // Jumps of the clock: only the retention is looked at here.
            group.Core.Step(Beat(id, 1)(new RequestToken(-1 - ms)), group.NowMs + ms);
        }

        group.Core.Step(new CoordinatorEvent.Sweep(), group.NowMs + group.Settings.OffsetsRetentionMs)
            .OfType<GroupEffect.Write>().ToList().ForEach(write => group.Complete(write, WriteOutcome.Written));

        Assert.Equal(1, group.Committed("t"));
        Assert.Equal(-1, group.Committed("former"));
    }

    [Fact]
    public void An_offset_with_a_commit_under_way_does_not_expire()
    {
        group.Send(Commit(1));
        group.Advance(group.Settings.OffsetsRetentionMs);
        group.HoldWrites = true;
        group.Send(Commit(2));
        group.Step(new CoordinatorEvent.Sweep());
        group.CompleteHeld();

        Assert.Equal(2, group.Committed());
        Assert.False(group.IsRemoved);
    }

    [Fact]
    public void A_group_without_members_and_offsets_is_swept_away()
    {
        group.Send(Join("who"));
        group.Step(new CoordinatorEvent.Sweep());

        Assert.True(group.IsRemoved);
        Assert.Empty(group.Log);
    }

    [Fact]
    public void Offsets_of_a_subscribed_topic_cannot_be_deleted()
    {
        var id = group.StableGroup(1)[0];
        group.Send(Commit(1, id, 1, "t"));
        group.Send(Commit(2, id, 1, "u"));

        var reply = group.Call<GroupReply.DeleteOffsets>(token => new GroupRequest.DeleteOffsets(
            token, [new TopicPartition("t", 0), new TopicPartition("u", 0), new TopicPartition("none", 0)]));

        Assert.Equal([CoordinatorError.GroupSubscribedToTopic, CoordinatorError.None, CoordinatorError.None], reply.Errors);
        Assert.Equal(1, group.Committed("t"));
        Assert.Equal(-1, group.Committed("u"));
    }

    [Fact]
    public void Offsets_of_an_active_group_of_another_kind_cannot_be_deleted()
    {
        group.Call<GroupReply.Join>(Join(type: "connect"));

        Assert.Equal(CoordinatorError.NonEmptyGroup, group.Call<GroupReply.DeleteOffsets>(
            token => new GroupRequest.DeleteOffsets(token, [new TopicPartition("t", 0)])).Error);
    }

    [Fact]
    public void A_deleted_topic_takes_its_offsets_along()
    {
        group.Send(Commit(1, topic: "t"));
        group.Send(Commit(2, topic: "u"));
        group.Step(new CoordinatorEvent.TopicsDeleted(new HashSet<string> { "t" }));

        Assert.Equal(-1, group.Committed("t"));
        Assert.Equal(2, group.Committed("u"));
    }

    [Fact]
    public void Only_an_empty_group_can_be_deleted()
    {
        var id = group.StableGroup(1)[0];
        group.Send(Commit(1, id, 1));
        Assert.Equal(CoordinatorError.NonEmptyGroup, group.Call<GroupReply.Delete>(token => new GroupRequest.Delete(token)).Error);
        group.Send(Leave(new MemberIdentity(id, null)));

        Assert.Equal(CoordinatorError.None, group.Call<GroupReply.Delete>(token => new GroupRequest.Delete(token)).Error);

        Assert.True(group.IsRemoved);
        Assert.IsType<GroupRecord.MetadataTombstone>(group.Log[^1]);
        Assert.IsType<GroupRecord.OffsetTombstone>(group.Log[^2]);
        Assert.Equal(CoordinatorError.GroupIdNotFound, group.Call<GroupReply.Delete>(token => new GroupRequest.Delete(token)).Error);
        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, group.Call<GroupReply.Join>(Join()).Error);
        Assert.Equal(-1, group.Committed());
    }

    [Fact]
    public void A_deletion_that_cannot_be_written_leaves_the_group()
    {
        group.Send(Commit(1));
        group.HoldWrites = true;
        var delete = group.Send(token => new GroupRequest.Delete(token));
        group.CompleteHeld(WriteOutcome.NotLeader);

        Assert.Equal(CoordinatorError.NotCoordinator, group.Reply<GroupReply.Delete>(delete)!.Error);
        Assert.Equal(1, group.Committed());
        Assert.False(group.IsRemoved);
    }

    [Fact]
    public void A_deletion_covers_a_commit_under_way()
    {
        group.HoldWrites = true;
        group.Send(Commit(1));
        group.Send(token => new GroupRequest.Delete(token));
        group.CompleteHeld();
        group.Reload();

        Assert.True(group.Core.IsUnused);
    }

    [Fact]
    public void The_longest_retention_time_does_not_expire_the_offset()
    {
        var harness = new GroupHarness();
        harness.Send(GroupHarness.Commit(7, retentionMs: long.MaxValue));

        harness.Step(new CoordinatorEvent.Sweep());

        Assert.Equal(7, harness.Committed());
    }

    [Fact]
    public void A_group_that_does_not_exist_answers_like_Kafka()
    {
        static GroupReply? Ask(Func<RequestToken, GroupRequest> request) => AbsentGroup.ReplyTo(request(new RequestToken(1)));

        Assert.Null(Ask(Join()));
        Assert.Null(Ask(Commit(1)));
        Assert.Equal(CoordinatorError.UnknownMemberId, ((GroupReply.Join)Ask(Join("m"))!).Error);
        Assert.Equal([CoordinatorError.IllegalGeneration], ((GroupReply.CommitOffsets)Ask(Commit(1, "m", 1))!).Errors);
        Assert.Equal(GroupState.Dead, ((GroupReply.Describe)Ask(token => new GroupRequest.Describe(token))!).State);
        Assert.Equal(CoordinatorError.GroupIdNotFound, ((GroupReply.Delete)Ask(token => new GroupRequest.Delete(token))!).Error);
    }

    private static Func<RequestToken, GroupRequest> CommitIn(ProducerIdentity transaction, long offset) => token =>
        new GroupRequest.CommitOffsets(token, -1, "", null, null, [new OffsetToCommit(new TopicPartition("t", 0), new Offset(offset), LeaderEpoch.Unknown, null)], transaction);

    private (CoordinatorError Error, long Offset) FetchStable()
    {
        var fetched = Assert.Single(group.Call<GroupReply.FetchOffsets>(token => new GroupRequest.FetchOffsets(token, [new TopicPartition("t", 0)], RequireStable: true)).Offsets);
        return (fetched.Error, fetched.Offset.Value);
    }
}
