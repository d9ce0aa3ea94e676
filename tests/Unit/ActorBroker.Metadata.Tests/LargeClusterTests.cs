using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests;

/// <summary>The shortcuts that keep decisions cheap in a cluster with many topics and partitions.</summary>
public sealed class LargeClusterTests
{
    [Theory]
    [InlineData("a.b.c", "a_b.c")]
    [InlineData("a_b_c", "a_b.c")]
    [InlineData("a.b_c", "a_b.c")]
    [InlineData("_x_", ".x.")]
    [InlineData("a.b.c.d.e.f.g.h", "a_b_c_d_e_f_g_h")]
    [InlineData("a-b.c", null)]
    [InlineData("a_b.d", null)]
    [InlineData("plain", null)]
    public void A_collision_is_found_among_few_topics_and_among_many(string name, string? expected)
    {
        var few = Clusters.Of(1).WithTopic("a_b.c").WithTopic(".x.").WithTopic("a_b_c_d_e_f_g_h");
        var many = Enumerable.Range(0, 200).Aggregate(few, static (image, number) => image.WithTopic($"other.{number}"));

        Assert.All([few, many], image =>
        {
            image.After(Clusters.Create(name), out var reply);
            var verdict = Assert.Single(((CreateTopicsReply)reply).Topics).Verdict;
            Assert.Equal(expected is null ? null : $"Topic '{name}' collides with existing topic: {expected}", verdict.Message);
        });
    }

    [Fact]
    public void A_name_with_too_many_spellings_to_enumerate_is_checked()
    {
        var image = Clusters.Of(1).WithTopic(new string('_', TopicName.MaxLength));

        image.After(Clusters.Create(new string('.', TopicName.MaxLength)), out var reply);

        Assert.Equal(MetadataError.InvalidTopicName, Assert.Single(((CreateTopicsReply)reply).Topics).Verdict.Error);
    }

    [Fact]
    public void A_returning_broker_starts_no_elections_for_partitions_that_still_have_no_candidate()
    {
        // Every election reads its topic's min.insync.replicas.
        var elections = 0;
        var controller = TestController.With(3, Clusters.Options with { TopicConfigDefault = Count });
        controller.Create("elsewhere", [.. Enumerable.Repeat<int[]>([2], 100)]);
        controller.Fence(2);
        controller.Fence(3);
        controller.Fence(1);
        elections = 0;

        controller.Beat(1);

        Assert.Equal(1, controller.Partition().Leader.Value);
        Assert.InRange(elections, 1, 2);
        controller.Beat(2);
        Assert.All(controller.Image.Topics["elsewhere"].Partitions, static partition => Assert.Equal(2, partition.Leader.Value));

        string? Count(string name)
        {
            elections += name == "min.insync.replicas" ? 1 : 0;
            return null;
        }
    }

    [Fact]
    public void A_returning_broker_that_is_not_eligible_leads_only_where_unclean_elections_are_allowed()
    {
        var controller = TestController.With(2);
        controller.Create("unclean", [[1, 2]], ("unclean.leader.election.enable", "true"));
        controller.Fence(1);
        controller.Fence(2);

        controller.Beat(1);

        Assert.Equal(NodeId.None, controller.Partition().Leader);
        Assert.Equal(1, controller.Partition("unclean").Leader.Value);
    }

    [Fact]
    public void A_new_controller_holds_the_unclean_elections_that_its_default_allows()
    {
        var earlier = TestController.With(2);
        earlier.Fence(1);
        earlier.Fence(2);
        earlier.Beat(1);
        earlier.Do<ExpireSessionsReply>(new ExpireSessions());
        Assert.Equal(NodeId.None, earlier.Partition().Leader);
        var controller = new TestController(
            Clusters.Options with { TopicConfigDefault = static name => name == "unclean.leader.election.enable" ? "true" : null });
        controller.Succeed(earlier.Image);

        controller.Do<ExpireSessionsReply>(new ExpireSessions());

        Assert.Equal(1, controller.Partition().Leader.Value);
    }

    [Fact]
    public void A_lost_broker_leaves_the_partitions_that_it_got_after_the_last_loss()
    {
        var controller = TestController.With(4);
        controller.Create("moved", [[1, 2]]);
        controller.Fence(4);
        controller.Create("new", [[3, 1, 2]]);
        controller.Register(4);
        Assert.True(controller.Reassign("moved", 1, 2, 3).IsOk);
        controller.ProposeIsr([.. controller.Partition("moved").Isr.Select(static id => id.Value), 3], topic: "moved");
        Assert.Contains(new NodeId(3), controller.Partition("moved").Isr);

        controller.Fence(3);

        Assert.DoesNotContain(new NodeId(3), controller.Partition("new").Isr);
        Assert.DoesNotContain(new NodeId(3), controller.Partition("moved").Isr);
    }

    [Fact]
    public void A_broker_of_a_large_cluster_is_told_the_time_its_own_condition_and_the_sick_brokers()
    {
        const int Brokers = BrokerHealth.MaxListedBrokers + 8, Sick = 20;
        var controller = TestController.With(Brokers);
        ReportAll();
        controller.Now += 300;
        Assert.Equal([5], Listed(Report(5)));
        Assert.Equal(WallClockMs(), Report(5).ClusterTimeMs);

        Report(Sick, latencyMs: 10_000);
        Assert.Equal([(5, false), (Sick, true)], Report(5).Brokers.Select(static broker => (broker.Node.Value, broker.IsDemoted)));
        Assert.Equal([Sick, 30], Listed(Report(30)));

        while (controller.State.Health.IsDemoted(new NodeId(Sick)))
        {
            ReportAll();
        }

        Assert.Equal([(5, false), (Sick, false)], Report(5).Brokers.Select(static broker => (broker.Node.Value, broker.IsDemoted)));
        controller.Now += Clusters.Options.BrokerSessionTimeoutMs;
        ReportAll();
        Assert.Equal([5], Listed(Report(5)));

        static IEnumerable<int> Listed(HealthSummary summary) => summary.Brokers.Select(static broker => broker.Node.Value);

        long WallClockMs() => 1_800_000_000_000 + (controller.Now - MonotonicTime.Zero);

        void ReportAll()
        {
            controller.Now += 1_000;
            Enumerable.Range(1, Brokers).ToList().ForEach(id => Report(id));
        }

        HealthSummary Report(int id, int latencyMs = 1) => controller.Do<BrokerHeartbeatReply>(
            new BrokerHeartbeat(new NodeId(id), controller.Broker(id).Epoch, controller.Image.Version, false, false, [])
            {
                Health = new HealthReport(latencyMs, WallClockMs()) { Clock = ClockCondition.Confirmed },
            }).Health!;
    }
}
