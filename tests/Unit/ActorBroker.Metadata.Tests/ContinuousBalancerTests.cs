using ActorBroker.Metadata.ContinuousBalancing;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata.Tests;

/// <summary>Scenarios with the default settings, in virtual time. Copies complete only when a test proposes their ISR.</summary>
public sealed class ContinuousBalancerTests
{
    private readonly TestController controller = new(Clusters.Options with { BrokerConfigProblem = static (_, _) => null });
    private readonly Dictionary<int, long> usedPercentage = [];
    private BalancingOptions options = new() { Enabled = true };
    private ContinuousBalancer balancer = new();

    public ContinuousBalancerTests()
    {
        for (var id = 1; id <= 5; id++)
        {
            controller.Do<BrokerRegistration>(new RegisterBroker(new NodeId(id), Guid.NewGuid(), [], null) { Features = Feature.Ranges });
            controller.Beat(id);
        }

        controller.Create("t", [[1, 2, 3]]);
    }

    private int Target => Assert.Single(controller.Partition().Adding).Value;

    [Fact]
    public void A_replica_is_rebuilt_only_after_the_timeout()
    {
        controller.Fence(3);

        Assert.Empty(Run(minutes: 14));
        Assert.Equal(["rebuilds a replica of a lost broker"], Run(minutes: 2));

        controller.ProposeIsr([1, 2, Target]);
        Assert.Empty(Run(minutes: 600));
        Assert.Equal([ClusterDefaults.TimestampAfterKey], controller.Image.Configs.Values.SelectMany(static settings => settings.Keys));
    }

    [Fact]
    public void Replicas_of_two_unregistered_brokers_are_rebuilt_one_at_a_time()
    {
        controller.Do<VerdictReply>(new UnregisterBroker(new NodeId(2)));
        controller.Do<VerdictReply>(new UnregisterBroker(new NodeId(3)));

        Assert.Single(Run(minutes: 16));
        controller.ProposeIsr([1, Target]);
        Assert.Single(Run(minutes: 1));
        controller.ProposeIsr([1, 4, 5]);

        Assert.Equal([1, 4, 5], controller.Partition().Replicas.Select(static id => id.Value).Order());
    }

    [Fact]
    public void Nothing_moves_by_default()
    {
        options = new();
        controller.Fence(3);

        Assert.Empty(Run(minutes: 60));
    }

    [Fact]
    public void A_broker_in_maintenance_retains_its_replicas_while_it_is_down()
    {
        controller.Do<AlterConfigsReply>(new AlterConfigs(
            [new(ConfigResource.AllBrokers, [new(BrokerModes.MaintenanceConfig, ConfigOperation.Set, "3")], false)], false));
        controller.Fence(3);

        Assert.Empty(Run(minutes: 600));
    }

    [Fact]
    public void Nothing_is_rebuilt_while_half_the_brokers_are_down()
    {
        Array.ForEach([2, 3, 4], controller.Fence);

        Assert.Empty(Run(minutes: 60));
    }

    [Fact]
    public void An_uneven_cluster_waits_for_the_end_of_a_rolling_restart()
    {
        controller.Create("uneven", [[1], [1], [1], [1], [1]]);
        for (var id = 5; id > 1; id--)
        {
            controller.Fence(id);
            Assert.Empty(Run(minutes: 10));
            controller.Beat(id);
            Assert.Empty(Run(minutes: 4));
        }

        Assert.NotEmpty(Run(minutes: 2));
    }

    [Fact]
    public void A_new_controller_cancels_an_inherited_move_to_a_dead_target_and_chooses_another()
    {
        usedPercentage[3] = 95;
        Assert.Equal(["relieves a full disk"], Run(minutes: 1));
        var dead = Target;

        controller.Fence(dead);
        controller.Succeed();
        balancer = new();

        Assert.Equal(["the copy makes no progress", "relieves a full disk"], Run(minutes: 12));
        Assert.NotEqual(dead, Target);
    }

    [Fact]
    public void A_move_to_a_disk_that_fills_up_is_cancelled()
    {
        usedPercentage[3] = 95;
        Run(minutes: 1);
        usedPercentage[Target] = 95;

        Assert.Equal(["the target's disk is full"], Run(minutes: 1));
    }

    [Fact]
    public void A_stuck_manual_reassignment_is_left_alone_and_delays_repairs_only_for_the_pause()
    {
        controller.Create("manual", [[1]]);
        controller.Reassign("manual", 2);
        usedPercentage[3] = 95;

        Assert.Empty(Run(minutes: 4));
        Assert.Equal(["relieves a full disk"], Run(minutes: 2));
        Run(minutes: 60);
        Assert.True(controller.Partition("manual").IsReassigning);
    }

    /// <summary>Returns the reasons of the steps taken. Every disk holds 100 bytes, and every complete replica has 10.</summary>
    private List<string> Run(int minutes)
    {
        var reasons = new List<string>();
        for (var end = controller.Now + (minutes * 60_000L); controller.Now < end; controller.Now += options.IntervalMs)
        {
            foreach (var broker in controller.Image.Brokers.Values.Where(static broker => broker.IsActive))
            {
                var replicas = from topic in controller.Image.Topics.Values
                               from partition in topic.Partitions
                               where partition.Isr.Contains(broker.Id)
                               select new ReplicaUsage(new(topic.Id, partition.Index), 10, 0);
                var used = usedPercentage.GetValueOrDefault(broker.Id.Value, 10 * replicas.Count());
                controller.Do<VerdictReply>(new ReportLoad(broker.Id, broker.Epoch, [new(100, 100 - used, false)], [.. replicas]));
            }

            var round = balancer.RunRound(controller.State, options, controller.Now);
            reasons.AddRange(controller.Do<BalancerStepsTaken>(round.Command).Steps.Select(static step => step.Reason));
        }

        return reasons;
    }
}
