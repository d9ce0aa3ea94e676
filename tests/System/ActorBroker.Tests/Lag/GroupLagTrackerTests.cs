using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Node.Lag;

namespace ActorBroker.Tests.Lag;

/// <summary>The causes that follow from minutes of measurements, ten seconds apart.</summary>
public sealed class GroupLagTrackerTests
{
    private readonly GroupLagTracker tracker = new(0);

    [Fact]
    public void A_group_that_commits_every_30_seconds_never_has_a_cause() =>
        Assert.All(Run(600, static second => [new(100, 100 * (second / 30 * 30))]), static lag => Assert.Equal(LagCause.None, lag.Cause));

    [Theory]
    [InlineData(60, GroupState.Stable)]
    [InlineData(300, GroupState.Empty)]
    public void A_group_that_commits_rarely_has_no_cause_once_it_has_committed(int seconds, GroupState state) => Assert.All(
        Run(1_800, second => [new(100, 100 * (second / seconds * seconds))], state)[(seconds / 10)..],
        static lag => Assert.Equal(LagCause.None, lag.Cause));

    [Fact]
    public void A_group_that_commits_rarely_is_stuck_after_twice_its_interval()
    {
        var reports = Run(200, static second => [new(100, second < 60 ? 0 : 6_000)]);

        Assert.Equal((LagCause.None, LagCause.StuckMember), (reports[16].Cause, reports[^1].Cause));
    }

    [Theory]
    [InlineData(true, 0, true)]
    [InlineData(false, 0, false)]
    [InlineData(true, 599_000, false)]
    public void Offsets_that_were_deleted_before_a_coordinator_saw_them_may_be_markers(bool hasTransactions, long writtenMs, bool expected)
    {
        var group = new GroupProgress("done", GroupState.Empty, [new(new("orders", 0), 5, IsSubscribed: false, writtenMs)])
        {
            MayHaveMarkers = hasTransactions,
        };

        Assert.All([600_000L, 610_000], nowMs => Assert.Equal(
            expected, tracker.Observe(group, [new(12, 12, 0, IsExact: true, 12)], nowMs).Partitions[0].IsDeletionUncertain));
    }

    [Fact]
    public void A_group_that_reads_half_of_what_arrives_is_slow()
    {
        var last = Run(300, static second => [new(100, 50 * second), new(100, 50 * second)])[^1];

        Assert.Equal((LagCause.SlowMembers, null), (last.Cause, last.CatchUpTime));
    }

    [Fact]
    public void A_partition_with_most_of_the_traffic_and_the_lag_is_hot()
    {
        var last = Run(300, static second => [new(10, 10 * second), new(500, 100 * second), new(10, 10 * second)])[^1];

        Assert.Equal(LagCause.HotPartition, last.Cause);
        Assert.Equal([LagCause.None, LagCause.HotPartition, LagCause.None], last.Partitions.Select(static one => one.Cause));
    }

    [Fact]
    public void A_reset_of_a_stopped_group_is_not_a_rate() => Assert.All(
        Run(100, static second => [new(1, second < 30 ? 0 : 50_000, Initial: 60_000)], GroupState.Empty),
        static lag => Assert.Null(lag.CatchUpTime));

    [Fact]
    public void A_replay_without_members_has_an_estimate() =>
        Assert.NotNull(Run(100, static second => [new(100, 300 * second, Initial: 60_000)], GroupState.Empty)[^1].CatchUpTime);

    [Fact]
    public void A_replay_has_no_cause_and_an_estimate()
    {
        var last = Run(100, static second => [new(100, 300 * second, Initial: 60_000)])[^1];

        Assert.Equal((LagCause.None, 40_000, TimeSpan.FromSeconds(200)), (last.Cause, last.Records, last.CatchUpTime));
    }

    [Fact]
    public void A_group_without_members_is_reported_once_it_has_stood_still()
    {
        var reports = Run(60, static _ => [new(1, 0, Initial: 5)], GroupState.Empty);

        Assert.Equal((LagCause.None, LagCause.NoMembers), (reports[3].Cause, reports[^1].Cause));
    }

    [Fact]
    public void A_consumer_that_commits_without_joining_is_not_missing() => Assert.All(
        Run(300, static second => [new(100, 100 * (second - 5), Initial: 500)], GroupState.Empty)[1..],
        static lag => Assert.Equal(LagCause.None, lag.Cause));

    [Theory]
    [InlineData(RebalanceCause.MemberJoined, true, LagCause.None)]
    [InlineData(RebalanceCause.MemberLeft, false, LagCause.RebalanceLoop)]
    [InlineData(RebalanceCause.MemberSilent, true, LagCause.RebalanceLoop)]
    public void Frequent_rebalances_are_a_loop_if_members_time_out_or_records_wait(RebalanceCause cause, bool commits, LagCause expected)
    {
        var reports = Run(100, second => [new(10, commits ? 10 * second : 0)], rebalances: second =>
            [.. Enumerable.Range(0, second / 20).Reverse().Select(number => Rebalance(cause, 20_000 * number, isEnded: true))]);

        Assert.Equal(expected, reports[^1].Cause);
    }

    [Fact]
    public void A_rebalance_that_does_not_end_is_reported_without_any_lag()
    {
        var reports = Run(
            50, static _ => [], GroupState.PreparingRebalance, static _ => [Rebalance(RebalanceCause.MemberJoined, 0, false)]);

        Assert.Equal((LagCause.None, LagCause.StuckRebalance), (reports[3].Cause, reports[^1].Cause));
    }

    [Fact]
    public void A_loss_is_still_reported_for_an_hour_after_a_member_has_jumped_over_it()
    {
        long[] deleted = [Observe(10, 0, 0), Observe(10, 60, 10_000), Observe(70, 60, 20_000), Observe(80, 60, 3_700_000)];

        Assert.Equal([0, 50, 50, 0], deleted);

        long Observe(long offset, long start, long nowMs) => tracker.Observe(
            new("billing", GroupState.Stable, [new(new("orders", 0), offset, IsSubscribed: true, nowMs)]),
            [new(start, 100, 100 - Math.Max(start, offset), IsExact: true, Math.Max(start, offset))], nowMs).Partitions[0].DeletedRecords;
    }

    private static PastRebalance Rebalance(RebalanceCause cause, long beganMs, bool isEnded) =>
        new(cause, [], beganMs, isEnded ? beganMs + 100 : null, IsInterrupted: false, Members: 1);

    private GroupLagReport[] Run(
        int seconds, Func<int, Flow[]> partitions, GroupState state = GroupState.Stable, Func<int, PastRebalance[]>? rebalances = null) =>
    [
        .. Enumerable.Range(0, (seconds / 10) + 1).Select(static step => 10 * step).Select(second =>
        {
            var flows = partitions(second);
            var positions = flows.Select((flow, index) => new Position(new("orders", index), flow.Offset, state != GroupState.Empty, 0));
            var group = new GroupProgress("billing", state, [.. positions]) { Rebalances = rebalances?.Invoke(second) ?? [] };
            return tracker.Observe(group, [.. flows.Select(flow => flow.BacklogAt(second))], 1_000L * second);
        }),
    ];

    /// <summary>A partition that starts with some records, and receives a fixed number each second.</summary>
    private sealed record Flow(int PerSecond, long Offset, long Initial = 0)
    {
        public Backlog BacklogAt(int second)
        {
            var end = Initial + ((long)PerSecond * second);
            return new(0, end, Math.Max(0, end - Offset), IsExact: true, Offset, Math.Max(0, 1_000 * (Offset - Initial) / PerSecond));
        }
    }
}
