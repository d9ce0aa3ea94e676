using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Tests.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

/// <summary>Who may commit and fetch offsets of a consumer group.</summary>
public sealed class OffsetEpochTests
{
    private readonly ConsumerFixture fixture = new();

    [Fact]
    public void A_member_commits_in_its_epoch()
    {
        fixture.Join("a");

        Assert.Equal(CoordinatorError.None, Commit("a", 2));
        Assert.Equal(CoordinatorError.StaleMemberEpoch, Commit("a", 3));
        Assert.Equal(CoordinatorError.UnknownMemberId, Commit("b", 2));
        Assert.Equal(CoordinatorError.UnknownMemberId, Commit("", -1));
    }

    [Fact]
    public void A_member_that_missed_its_new_epoch_still_commits_what_it_has_had_since_the_old_one()
    {
        fixture.Join("a");
        fixture.Topics.Set("t", 5);
        fixture.Beat("a", 2);

        Assert.Equal(CoordinatorError.None, Commit("a", 2, partition: 0));
        Assert.Equal(CoordinatorError.StaleMemberEpoch, Commit("a", 2, partition: 4));
        Assert.Equal(CoordinatorError.StaleMemberEpoch, Commit("a", 1, partition: 0));
    }

    [Fact]
    public void What_a_member_has_to_give_up_it_may_still_commit()
    {
        fixture.Join("a");
        fixture.Join("b");
        fixture.Beat("a", 2);

        Assert.Equal(CoordinatorError.None, Commit("a", 2, partition: 1));
    }

    [Fact]
    public void Older_requests_that_know_no_member_epoch_are_refused()
    {
        fixture.Join("a");

        Assert.Equal(CoordinatorError.UnsupportedVersion, fixture.Group.CommitError(GroupHarness.Commit(1, "a", 2)));
    }

    [Fact]
    public void Without_members_anybody_commits()
    {
        fixture.Join("a");
        fixture.Beat("a", -1);

        Assert.Equal(CoordinatorError.None, fixture.Group.CommitError(GroupHarness.Commit(1)));
    }

    [Fact]
    public void A_member_fetches_in_its_epoch_and_others_as_they_like()
    {
        fixture.Join("a");

        Assert.Equal(CoordinatorError.None, Fetch(null, -1));
        Assert.Equal(CoordinatorError.None, Fetch("a", 2));
        Assert.Equal(CoordinatorError.StaleMemberEpoch, Fetch("a", 1));
        Assert.Equal(CoordinatorError.UnknownMemberId, Fetch("b", 2));
    }

    [Fact]
    public void Offsets_of_a_topic_that_members_read_do_not_expire_and_others_do()
    {
        fixture.Settings = fixture.Settings with { SessionTimeoutMs = int.MaxValue };
        fixture.Join("a");
        Commit("a", 2);
        Commit("a", 2, topic: "old");
        fixture.Group.Advance(fixture.Group.Settings.OffsetsRetentionMs);

        fixture.Group.Step(new CoordinatorEvent.Sweep());

        Assert.Equal(new TopicPartition("t", 0), Assert.Single(fixture.Group.Core.Stored.Offsets).Key);
        fixture.Beat("a", -1);
        fixture.Group.Step(new CoordinatorEvent.Sweep());
        Assert.True(fixture.Group.IsRemoved);
    }

    private CoordinatorError Commit(string memberId, int epoch, int partition = 0, string topic = "t") => fixture.Group.CommitError(token => new GroupRequest.CommitOffsets(
        token, epoch, memberId, null, null, [new OffsetToCommit(new TopicPartition(topic, partition), new Offset(7), new LeaderEpoch(0), null)]) { KnowsMemberEpochs = true });

    private CoordinatorError Fetch(string? memberId, int epoch) => fixture.Group.Call<GroupReply.FetchOffsets>(
        token => new GroupRequest.FetchOffsets(token, [new TopicPartition("t", 0)]) { MemberId = memberId, MemberEpoch = epoch }).Error;
}
