using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Tests.Groups;
using ActorBroker.Model;
using static ActorBroker.Coordination.Tests.Groups.GroupHarness;

namespace ActorBroker.Coordination.Tests.Steering;

public sealed class GroupSteererTests
{
    private static readonly PartitionSelection First = PartitionSelection.Parse("t:0");
    private static readonly byte[] UserData = [0, 0, 0, 2, 7, 9];

    private readonly GroupHarness group = new();
    private string member = "";

    [Fact]
    public void A_pause_removes_partitions_and_keeps_the_assignors_user_data()
    {
        Rejoin();

        Steer(SteeringAction.Pause, First);

        Assert.Equal([.. SteeredConsumer.Assignment([1])[..^4], .. UserData], Rejoin());
        var explanation = group.Call<GroupReply.Explain>(static token => new GroupRequest.Explain(token)).Explanation!;
        Assert.Equal(RebalanceCause.Steered, explanation.Rebalances[0].Cause);
    }

    [Theory]
    [InlineData("consumer", "stream", "Kafka Streams")]
    [InlineData("consumer", "custom", "unknown assignor 'custom'")]
    [InlineData("connect", "sessioned", "not consumers")]
    public void Members_that_cannot_be_steered_are_left_alone(string type, string assignor, string reason)
    {
        Rejoin(assignor, type);
        var records = group.Log.Count;

        var reply = Steer(SteeringAction.Pause, PartitionSelection.All);

        Assert.Contains(reason, reply.Message);
        Assert.Equal((CoordinatorError.InvalidRequest, records, GroupState.Stable), (reply.Error, group.Log.Count, group.Core.State));
    }

    [Fact]
    public void A_group_that_only_stores_offsets_is_not_paused()
    {
        group.Send(Commit(5));

        Assert.Contains("assign their own partitions", Steer(SteeringAction.Pause, First).Message);
    }

    [Fact]
    public void One_reset_is_not_taken_for_a_consumer_that_assigns_its_own_partitions()
    {
        Rejoin();
        group.Send(Leave(new MemberIdentity(member, null)));
        group.Send(Commit(5));
        Assert.Null(Steer(SteeringAction.Describe, First).Status!.Obstacle);

        Assert.True(group.TryRestAndWake());
        group.Send(Commit(6));

        Assert.Contains("assigns its own", Steer(SteeringAction.Pause, First).Message);
        group.Advance(60_000);
        Assert.Equal(CoordinatorError.None, Steer(SteeringAction.Pause, First).Error);
    }

    [Fact]
    public void A_paused_group_keeps_its_offsets_until_it_is_deleted()
    {
        Rejoin();
        group.Send(Commit(5, member, group.Core.Generation));
        Steer(SteeringAction.Pause, PartitionSelection.All);
        group.Advance(2 * group.Settings.OffsetsRetentionMs);

        group.Step(new CoordinatorEvent.Sweep());
        Assert.Equal(5, group.Committed());

        group.Send(static token => new GroupRequest.Delete(token));
        group.Reload();
        Assert.True(group.Core.IsUnused);
    }

    [Fact]
    public void A_member_without_the_partition_cannot_commit_over_a_move()
    {
        Rejoin();
        var move = new PendingMove { Id = Guid.NewGuid(), Request = "reset", Offsets = [new(new("t", 0), 3)] };
        Steer(SteeringAction.Begin, First, move);
        Rejoin();
        Assert.Equal(CoordinatorError.None, Steer(SteeringAction.Apply, First, move).Error);

        Assert.Equal(CoordinatorError.None, group.CommitError(Commit(90, member, group.Core.Generation)));
        Assert.Equal(CoordinatorError.None, group.CommitError(Commit(90, member, group.Core.Generation, partition: 1)));
        Assert.Equal((3, 90), (group.Committed(), group.Core.Stored.Offsets[new("t", 1)].Offset.Value));
    }

    [Fact]
    public void A_move_during_a_pause_is_fenced_until_a_member_has_the_partition_again()
    {
        Rejoin();
        Steer(SteeringAction.Pause, First);
        Rejoin();
        var move = new PendingMove { Id = Guid.NewGuid(), Request = "reset", Offsets = [new(new("t", 0), 3)] };
        Steer(SteeringAction.Begin, First, move);
        Steer(SteeringAction.Apply, First, move);
        Steer(SteeringAction.Finish, First, move);
        group.Reload();
        group.Step(new CoordinatorEvent.Sweep());

        group.Send(Commit(90, member, group.Core.Generation));
        Assert.Equal(3, group.Committed());

        Assert.Null(Steer(SteeringAction.Resume, First).Status!.Steering);
        group.Step(new CoordinatorEvent.Sweep());
        group.Send(Commit(90, member, group.Core.Generation));
        Assert.Equal(3, group.Committed());

        Rejoin();
        group.Send(Commit(4, member, group.Core.Generation));
        group.Step(new CoordinatorEvent.Sweep());
        Assert.Equal(4, group.Committed());
        Assert.Null(group.Core.Stored.Steering);
    }

    [Fact]
    public void A_skip_is_not_applied_after_the_offset_has_moved()
    {
        Rejoin();
        group.Send(Commit(5, member, group.Core.Generation));
        var move = new PendingMove { Id = Guid.NewGuid(), Request = "skip", Offsets = [new(new("t", 0), 6, Expected: 5)] };
        Steer(SteeringAction.Begin, First, move);
        group.Send(Commit(8, member, group.Core.Generation));
        Rejoin();

        Assert.Contains("no longer 5", Steer(SteeringAction.Apply, First, move).Message);
        Assert.Equal(8, group.Committed());
    }

    private GroupReply.Steered Steer(SteeringAction action, PartitionSelection partitions, PendingMove? move = null) =>
        group.Call<GroupReply.Steered>(token => new GroupRequest.Steer(token, action, partitions, move));

    /// <summary>The only member assigns both partitions to itself. Returns what it receives.</summary>
    private byte[] Rejoin(string assignor = "range", string type = "consumer")
    {
        member = group.Call<GroupReply.Join>(Join(member, type: type, protocols: new GroupProtocol(assignor, Subscription("t")))).MemberId;
        Dictionary<string, ReadOnlyMemory<byte>> assignments = new()
        {
            [member] = (byte[])[.. SteeredConsumer.Assignment([0, 1])[..^4], .. UserData],
        };
        return group.Call<GroupReply.Sync>(token =>
            new GroupRequest.Sync(token, group.Core.Generation, member, null, null, null, assignments))
            .Assignment.ToArray();
    }
}
