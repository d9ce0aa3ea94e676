using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests;

public sealed class SickBrokerTests
{
    private const long DayMs = 86_400_000;

    private readonly TestController controller = TestController.With(3, null, ("min.insync.replicas", "2"));

    [Fact]
    public void A_hung_disk_loses_its_leadership_and_its_place_in_the_isr_immediately()
    {
        Report(0, 2, 2, 2);

        Report(0, 2_000, 2, 2);

        Assert.Equal("leader 2 isr 2,3", controller.Partition().Form());
        Assert.Equal(MetadataError.IneligibleReplica, controller.ProposeIsr([1, 2, 3]).Verdict.Error);
        Assert.Equal(MetadataError.PreferredLeaderNotAvailable, controller.Elect(ElectionType.Preferred).Error);
    }

    [Fact]
    public void A_slow_disk_is_demoted_only_if_it_stays_slow()
    {
        Report(0, 2, 2, 2);
        Report(2_500, 400, 2, 2);
        Report(0, 2, 2, 2);
        Report(2_500, 400, 2, 2);
        Assert.Equal("leader 1 isr 1,2,3", controller.Partition().Form());

        var health = Report(500, 400, 2, 2);

        Assert.Equal("leader 2 isr 2,3", controller.Partition().Form());
        Assert.Equal((DiskCondition.Slow, true), (health.Brokers[0].Disk, health.Brokers[0].IsDemoted));
    }

    [Fact]
    public void Equally_slow_disks_are_reported_and_none_is_demoted_when_they_recover_one_by_one()
    {
        Report(0, 1_500, 1_500, 1_500);
        var health = Report(10_000, 5_000, 4_000, 3_000);
        Report(1_000, 6_000, 2, 2);

        Assert.All(health.Brokers, static broker => Assert.Equal((DiskCondition.Hung, false), (broker.Disk, broker.IsDemoted)));
        Assert.Equal("leader 1 isr 1,2,3", controller.Partition().Form());
    }

    [Fact]
    public void A_demoted_broker_stays_in_an_isr_that_needs_it_and_may_join_one()
    {
        controller.Create("other", [[2, 1, 3]], ("min.insync.replicas", "3"));
        Report(5_000, 400, 2, 2);
        Assert.Equal("leader 2 isr 2,1,3", controller.Partition("other").Form());

        controller.ProposeIsr([2]);

        Assert.True(controller.ProposeIsr([1, 2]).Verdict.IsOk);
        Report(5_000, 400, 2, 2);
        Assert.Equal("leader 2 isr 1,2", controller.Partition().Form());
    }

    [Fact]
    public void A_recovered_broker_regains_its_partitions_and_waits_twice_as_long_after_a_relapse()
    {
        Report(5_000, 400, 2, 2);
        Assert.True(Report(8_500, 2, 2, 2).Brokers[0].IsDemoted);
        Assert.False(Report(500, 2, 2, 2).Brokers[0].IsDemoted);
        Assert.True(controller.ProposeIsr([1, 2, 3]).Verdict.IsOk);
        Report(0, 2, 2, 2);
        Assert.Equal("leader 1 isr 1,2,3", controller.Partition().Form());

        Report(0, 3_000, 2, 2);

        Assert.True(Report(18_500, 2, 2, 2).Brokers[0].IsDemoted);
        Assert.False(Report(500, 2, 2, 2).Brokers[0].IsDemoted);
    }

    [Fact]
    public void A_new_controller_continues_a_demotion()
    {
        Report(5_000, 400, 2, 2);
        controller.Succeed();

        Beat(1, new HealthReport(2, null) { WasDemoted = true });

        Assert.Equal(MetadataError.IneligibleReplica, controller.ProposeIsr([1, 2, 3]).Verdict.Error);
    }

    [Fact]
    public void The_cluster_has_a_time_once_a_majority_of_two_or_more_clocks_agrees()
    {
        controller.Succeed();
        Assert.Null(Beat(1, new HealthReport(2, 9 * DayMs)).ClusterTimeMs);
        Assert.Null(Beat(2, new HealthReport(2, DayMs)).ClusterTimeMs);

        controller.Now += 100;

        Assert.Equal(DayMs + 150, Beat(3, new HealthReport(2, DayMs + 150)).ClusterTimeMs);
    }

    [Fact]
    public void One_clock_suffices_among_brokers_of_an_earlier_release()
    {
        controller.Beat(2);

        Assert.Equal(DayMs, Beat(1, new HealthReport(2, DayMs)).ClusterTimeMs);
    }

    [Theory]
    [InlineData("2>1", "leader 2 isr 2,3")]
    [InlineData("2>1 3>1", "leader 2 isr 2,3")]
    [InlineData("1>2 1>3", "leader 2 isr 2,3")]
    [InlineData("1>3", "leader 1 isr 1,2")]
    public void Stalled_links_demote_the_broker_that_has_the_most(string links, string expected)
    {
        ReportLinks(links);

        Assert.Equal(expected, controller.Partition().Form());
        Assert.Equal(MetadataError.IneligibleReplica, controller.ProposeIsr([1, 2, 3]).Verdict.Error);
    }

    [Fact]
    public void A_broker_whose_links_work_again_gets_its_partitions_back()
    {
        Assert.Equal(new NodeId(2), ReportLinks("2>1").Brokers[0].StalledWith);

        ReportLinks("");
        controller.ProposeIsr([1, 2, 3]);
        ReportLinks("");

        Assert.Equal("leader 1 isr 1,2,3", controller.Partition().Form());
    }

    /// <summary>Each broker reports its stalled links twice, so that the controller has judged all of them with every report.</summary>
    private HealthSummary ReportLinks(string links) => ((int[])[1, 2, 3, 1, 2, 3]).Select(id =>
    {
        NodeId[] stalled = [.. links.Split(' ').Where(link => link.StartsWith($"{id}>")).Select(static link => new NodeId(link[2] - '0'))];
        return Beat(id, new HealthReport(2, null) { StalledLinks = stalled is [] ? null : [.. stalled] });
    }).ToList()[^1];

    /// <summary>The brokers report these latencies every half second, from half a second after the last report, for a duration.</summary>
    private HealthSummary Report(int durationMs, params int[] latenciesMs)
    {
        HealthSummary? summary = null;
        for (var elapsedMs = 0; elapsedMs <= durationMs; elapsedMs += 500)
        {
            controller.Now += 500;
            for (var id = 1; id <= latenciesMs.Length; id++)
            {
                summary = Beat(id, new HealthReport(latenciesMs[id - 1], null));
            }
        }

        return summary!;
    }

    private HealthSummary Beat(int id, HealthReport report) => controller.Do<BrokerHeartbeatReply>(
        new BrokerHeartbeat(new NodeId(id), controller.Broker(id).Epoch, controller.Image.Version, false, false, []) { Health = report })
            .Health!;
}
