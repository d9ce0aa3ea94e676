using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests;

/// <summary>Elections after all brokers of a topic with default settings have lost power.</summary>
public sealed class CrashEligibilityTests
{
    private readonly TestController controller = TestController.With(3);

    public static TheoryData<int, int, int> Orders => new()
    {
        { 1, 2, 3 }, { 2, 1, 3 }, { 1, 3, 2 }, { 3, 1, 2 }, { 2, 3, 1 }, { 3, 2, 1 },
    };

    [Theory]
    [MemberData(nameof(Orders))]
    public void Any_majority_gets_a_clean_leader_from_a_new_controller(int first, int second, int dead)
    {
        controller.Succeed();

        Restart(first);
        Restart(second);
        controller.Fence(dead);

        AssertCleanLeader(first, second);
    }

    [Theory]
    [MemberData(nameof(Orders))]
    public void Any_majority_gets_a_clean_leader_after_the_brokers_were_fenced_one_by_one(int first, int second, int dead)
    {
        controller.Fence(first);
        controller.Fence(second);
        controller.Fence(dead);

        Restart(first);
        Restart(second);

        AssertCleanLeader(first, second);
    }

    [Theory]
    [InlineData("unsynced", "t")]
    [InlineData("unsynced", "*")]
    [InlineData("truncated", "t-0")]
    [InlineData("truncated", "*")]
    [InlineData("untracked", "")]
    public void A_replica_that_may_have_lost_records_is_not_elected_whatever_the_topic_is_set_to_now(string reason, string name)
    {
        controller.Configure("flush.mode", "group-commit");
        controller.Succeed();

        Restart(1, command => reason switch
        {
            "unsynced" => command with { UnsyncedTopics = [name] },
            "truncated" => command with { TruncatedPartitions = [name], PreviousEpoch = controller.Broker(1).Epoch },
            _ => command with { TrackedIncarnations = [command.IncarnationId] },
        });
        controller.Fence(2);
        controller.Fence(3);

        Assert.Equal("leader -1 elr 2,3 last 3", controller.Partition().Form());
    }

    [Fact]
    public void A_loss_in_another_partition_leaves_the_replica_eligible()
    {
        controller.Succeed();

        Restart(3, static command => command with { UnsyncedTopics = ["other"], TruncatedPartitions = ["t-1"] });
        controller.Fence(1);
        controller.Fence(2);

        AssertCleanLeader(3);
    }

    [Fact]
    public void A_running_leader_removes_the_fenced_member_that_the_controller_left_in_the_isr()
    {
        controller.Fence(1);
        controller.Fence(2);
        Assert.Equal("leader 3 isr 2,3", controller.Partition().Form());

        controller.ProposeIsr([3]);

        Assert.Equal("leader 3 isr 3", controller.Partition().Form());
    }

    private void Restart(int id, Func<RegisterBroker, RegisterBroker>? change = null)
    {
        var command = new RegisterBroker(new NodeId(id), Guid.NewGuid(), [], null)
        {
            TrackedIncarnations = [controller.Broker(id).IncarnationId],
        };
        Assert.True(controller.Do<BrokerRegistration>(change?.Invoke(command) ?? command).Verdict.IsOk);
        controller.Beat(id);
    }

    private void AssertCleanLeader(params int[] running)
    {
        Assert.Contains(controller.Partition().Leader.Value, running);
        Assert.Equal(LeaderRecoveryState.Recovered, controller.Partition().LeaderRecoveryState);
    }
}
