using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Protocol;

namespace ActorBroker.Diagnosis;

/// <summary>Reports the groups that their coordinators have found to be stalled, falling behind, or losing records.</summary>
internal static class LagChecks
{
    /// <summary>Further groups with the same cause share one finding.</summary>
    private const int MaxFindingsPerCause = 5;

    private static readonly TimeSpan BrokerTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(1);

    /// <summary>Queries each broker once. A broker that fails or outlasts the cancellation gets a finding of its own.</summary>
    public static Task<IEnumerable<Finding>> RunAsync(
        KafkaAdmin admin, IEnumerable<BrokerAddress> brokers, CancellationToken cancellation) =>
        RunAsync(admin, brokers, null, cancellation);

    /// <param name="stallMs">The time without progress after which a group is reported; null for the brokers' defaults.</param>
    public static async Task<IEnumerable<Finding>> RunAsync(
        KafkaAdmin admin, IEnumerable<BrokerAddress> brokers, int? stallMs, CancellationToken cancellation)
    {
        var query = new LagQuery(OnlyTroubled: true, StallMs: stallMs);
        var results = await Task.WhenAll(brokers.Select(broker => ReadAsync(admin, broker, query, cancellation))).ConfigureAwait(false);
        var reports = results.SelectMany(static result => result.Groups).DistinctBy(static group => group.GroupId)
            .OrderByDescending(static group => group.Records).ToList();
        var causes = await Task.WhenAll(reports.Where(static group => group.Cause != LagCause.None).GroupBy(static group => group.Cause)
            .OrderBy(static same => same.Key == LagCause.NoMembers).Select(async same =>
            {
                var lookups = same.Take(MaxFindingsPerCause).Select(group => FindMembersAsync(admin, group, cancellation));
                var members = await Task.WhenAll(lookups).ConfigureAwait(false);
                return Limit([.. same.Select((group, index) => LagFindings.OfCause(group, members.ElementAtOrDefault(index) ?? []))]);
            })).ConfigureAwait(false);
        return
        [
            .. Limit([.. reports.Select(LagFindings.OfLoss)]), .. Limit([.. reports.Select(LagFindings.OfRisk)]),
            .. causes.SelectMany(static findings => findings), .. Limit([.. reports.Select(LagFindings.OfMove)]),
            .. Limit([.. reports.Select(LagFindings.OfPause)]), .. Limit([.. reports.Select(LagFindings.OfUncommitted)]),
            .. results.Select(static result => result.Failure).OfType<Finding>(),
        ];
    }

    /// <summary>Waits until each group that stands still has either moved, or stood still for the given time.</summary>
    public static async Task WatchAsync(
        KafkaAdmin admin, IReadOnlyList<BrokerAddress> brokers, TimeSpan time, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed is var elapsed && elapsed < time)
        {
            var query = new LagQuery(OnlyTroubled: true, StallMs: (int)elapsed.TotalMilliseconds);
            var results = await Task.WhenAll(brokers.Select(broker => ReadAsync(admin, broker, query, cancellation))).ConfigureAwait(false);
            if (!results.SelectMany(static result => result.Groups).Any(IsUndecided))
            {
                return;
            }

            await Task.Delay(TimeSpan.FromTicks(Math.Min(WatchInterval.Ticks, (time - elapsed).Ticks)), cancellation).ConfigureAwait(false);
        }

        bool IsUndecided(GroupLagReport group) =>
            group.Cause is LagCause.StuckMember or LagCause.StuckRebalance or LagCause.OpenTransaction && group.CauseDuration < time;
    }

    private static IEnumerable<Finding> Limit(Finding?[] candidates)
    {
        var findings = candidates.OfType<Finding>().ToList();
        if (findings.Count > MaxFindingsPerCause)
        {
            var last = findings[MaxFindingsPerCause - 1];
            var others = LagFindings.Count(findings.Count - MaxFindingsPerCause, "other group");
            findings[MaxFindingsPerCause - 1] = last with { What = $"{last.What}. The same applies to {others}" };
        }

        return findings.Take(MaxFindingsPerCause);
    }

    private static async Task<(IReadOnlyList<GroupLagReport> Groups, Finding? Failure)> ReadAsync(
        KafkaAdmin admin, BrokerAddress broker, LagQuery query, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(BrokerTimeout);
        try
        {
            return await admin.Lag.TryReadAsync(broker, query, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false) switch
            {
                null => ([], await CheckOffsetsAsync(admin, broker, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false)),
                { IsComplete: true } lag => (lag.Groups, null),
                var lag => (lag.Groups, Unchecked($"some groups of broker {broker.NodeId}: their coordinator is loading or busy")),
            };
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            var reason = error is KafkaException ? error.Message.TrimEnd('.') : "the request timed out";
            return ([], Unchecked($"the groups of broker {broker.NodeId}: {reason}"));
        }

        Finding Unchecked(string what) => Finding.Warning($"failed to check {what}", "Fix any other findings, and check again") with
        {
            Rank = FindingRank.Unchecked,
            Because = [broker.NodeId],
        };
    }

    /// <summary>One look at the offsets cannot tell whether a group is stuck, so the finding only lists the candidates.</summary>
    private static async Task<Finding?> CheckOffsetsAsync(KafkaAdmin admin, BrokerAddress broker, CancellationToken cancellation)
    {
        var groups = await admin.Lag.SurveyAsync(broker, cancellation).ConfigureAwait(false);
        var reports = await admin.Lag.EstimateAsync([.. groups.Where(static group => group.Description.Members.Count > 0)], cancellation)
            .ConfigureAwait(false);

        // A lag of one offset is usually a transaction marker.
        var behind = reports.Where(static group => group.Partitions.Any(static partition => partition.Records > 1)).ToList();
        return behind.MaxBy(static group => group.Records) is not { } worst ? null : Finding.Warning(
            $"failed to check the progress of {LagFindings.Count(behind.Count, "lagging group")}, because broker {broker.NodeId} does not "
            + $"measure lag. Group {worst.GroupId} is {LagFindings.Count(worst.Records, "offset")} behind",
            $"Run {LagFindings.DescribeCommand(worst.GroupId)} twice, and compare the offsets") with
        {
            Rank = FindingRank.Unchecked,
        };
    }

    private static async Task<IReadOnlyList<GroupMember>> FindMembersAsync(
        KafkaAdmin admin, GroupLagReport group, CancellationToken cancellation)
    {
        if (group.Cause is not (LagCause.StuckMember or LagCause.SlowMembers or LagCause.HotPartition))
        {
            return [];
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(MemberTimeout);
        try
        {
            return (await admin.DescribeGroupsAsync([group.GroupId], timeout.Token).ConfigureAwait(false))[0].Members;
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            // The finding still names the partition.
            return [];
        }
    }
}
