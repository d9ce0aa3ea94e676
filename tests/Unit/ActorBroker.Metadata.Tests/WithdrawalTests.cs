using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests;

public sealed class WithdrawalTests
{
    private readonly TestController controller = TestController.With(3, null, ("min.insync.replicas", "2"));

    [Theory]
    [InlineData(false, "leader 3 isr 1,2,3")]
    [InlineData(true, "leader 3 isr 2,3")]
    public void The_successor_is_elected(bool leavesIsr, string expected)
    {
        Withdraw(1, Member(3), leavesIsr);

        Assert.Equal(expected, controller.Partition().Form());
    }

    [Fact]
    public void A_successor_from_outside_the_isr_joins_it()
    {
        controller.ProposeIsr([1, 2]);

        Withdraw(1, Member(3), leavesIsr: true);

        Assert.Equal("leader 3 isr 2,3", controller.Partition().Form());
    }

    [Fact]
    public void A_successor_that_has_restarted_is_passed_over_and_the_epoch_still_ends()
    {
        var (successor, epoch) = (Member(3), controller.Partition().LeaderEpoch);
        controller.Fence(3);
        controller.Start(3);

        Withdraw(1, successor, leavesIsr: false, epoch);
        Assert.Equal(("leader 1 isr 1,2", epoch.Value + 1), (controller.Partition().Form(), controller.Partition().LeaderEpoch.Value));

        Withdraw(1, Member(2), leavesIsr: true, epoch);
        Assert.Empty(controller.LastEvents);
    }

    [Fact]
    public void A_replica_may_leave_to_copy_its_log_only_while_the_others_suffice()
    {
        Withdraw(1, null, leavesIsr: true);
        Withdraw(3, null, leavesIsr: true);

        Assert.Equal("leader 2 isr 2,3", controller.Partition().Form());
    }

    [Fact]
    public void A_damaged_leader_that_cannot_leave_the_isr_still_hands_over()
    {
        controller.ProposeIsr([1, 2]);

        Withdraw(1, null, leavesIsr: true);

        Assert.Equal("leader 2 isr 1,2", controller.Partition().Form());
    }

    [Fact]
    public void A_follower_leaves_in_a_new_leader_epoch()
    {
        Withdraw(3, null, leavesIsr: true);

        Assert.Equal(("leader 1 isr 1,2", 1), (controller.Partition().Form(), controller.Partition().LeaderEpoch.Value));
    }

    [Fact]
    public void An_election_from_the_eligible_replicas_keeps_the_other_candidates()
    {
        var lenient = TestController.With(3);
        Array.ForEach([3, 2, 1], lenient.Fence);

        lenient.Start(1);

        Assert.Equal("leader 1 isr 1,2", lenient.Partition().Form());
    }

    private IsrMember Member(int id) => new(new NodeId(id), controller.Broker(id).Epoch);

    private void Withdraw(int id, IsrMember? successor, bool leavesIsr, LeaderEpoch? epoch = null) => controller.Do<VerdictReply>(
        new FailReplicas(new NodeId(id), controller.Broker(id).Epoch, [new TopicIdPartition(controller.Image.FindTopic("t")!.Id, 0)])
        {
            Withdrawal = new ReplicaWithdrawal(epoch ?? controller.Partition().LeaderEpoch, successor, leavesIsr),
        });
}
