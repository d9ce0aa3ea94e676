using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;
using ActorBroker.Model.Figures;

namespace ActorBroker.Node.Lag;

/// <summary>Turns the successive measurements of one group into reports with causes. It has no I/O or clock, and is thread-safe.</summary>
/// <param name="observedMs">The latest time at which the group was known to have no stalled partition.</param>
internal sealed class GroupLagTracker(long observedMs)
{
    /// <summary>Kafka Streams commits only every 30 seconds.</summary>
    private const long DefaultStallMs = 40_000;

    /// <summary>Sink connectors commit every minute by default, and only after they have flushed.</summary>
    private const long SinkStallMs = 5 * 60_000;

    /// <summary>As for the warning in the leader's log.</summary>
    private const long TransactionStallMs = 60_000;

    /// <summary>A long outage also ends with a commit, and must not hide the next one for as long.</summary>
    private const long MaxLearnedStallMs = 20 * 60_000;

    private const long RebalanceWindowMs = 5 * 60_000;
    private const int MinLoopRebalances = 4;
    private const double RiskyRetention = 0.75;

    private readonly Lock gate = new();
    private readonly LagTrend trend = new();
    private readonly FirstCommitWatch firstCommits = new();
    private Dictionary<TopicPartition, PartitionProgress> progress = [];
    private long? unstableSinceMs;
    private long? pausedSinceMs;
    private long moves;

    /// <summary>How long records had waited when the group last moved. Flink, for example, commits only with its checkpoints.</summary>
    private long commitIntervalMs;

    /// <param name="backlogs">In the order of the group's positions; null where unknown.</param>
    /// <param name="stallMs">Replaces the default time without progress after which a group gets a cause.</param>
    /// <param name="uncommitted">The same for the partitions without a position.</param>
    public GroupLagReport Observe(
        GroupProgress group, ReadOnlySpan<Backlog?> backlogs, long nowMs, long? stallMs = null,
        ReadOnlySpan<Backlog?> uncommitted = default)
    {
        lock (gate)
        {
            var sample = Record(group, backlogs, nowMs);
            var withheld = group.Steering?.FindWithheld() ?? PartitionSelection.None;
            pausedSinceMs = withheld.IsEmpty ? null : pausedSinceMs ?? group.Steering!.ChangedAt?.ToUnixTimeMilliseconds() ?? nowMs;
            var defaultMs = stallMs ?? (group.GroupId.StartsWith("connect-", StringComparison.Ordinal) ? SinkStallMs : DefaultStallMs);
            var limitMs = stallMs ?? Math.Clamp(2 * commitIntervalMs, defaultMs, MaxLearnedStallMs);
            var causes = group.IsManaged ? [] : FindPartitionCauses(sample, limitMs, stallMs ?? Math.Max(limitMs, TransactionStallMs));
            foreach (var partition in progress.Keys.Where(withheld.Contains).ToList())
            {
                // The time of a pause is not held against the members after the resume.
                progress[partition] = progress[partition] with { StalledSinceMs = null };
                causes[partition] = (LagCause.Paused, pausedSinceMs!.Value);
            }

            var recent = group.Rebalances
                .Where(rebalance => nowMs - rebalance.BeganMs <= RebalanceWindowMs && rebalance.Cause != RebalanceCause.Steered).ToList();
            var (cause, sinceMs) = FindRebalanceCause(group, recent, sample, defaultMs) ?? MostUrgent(causes.Values);

            // One move without members is a reset. Readers that assign their own partitions are not members either, but keep moving.
            var catchUp = trend.EstimateCatchUp(sample, minMoves: group.State == GroupState.Empty ? 2 : 1);
            return new()
            {
                GroupId = group.GroupId,
                Partitions = [.. group.Positions.Select(Report)],
                UncommittedPartitions = firstCommits.Observe(group, uncommitted, nowMs, limitMs),
                Cause = cause,
                CauseDuration = cause == LagCause.None ? null : Duration(nowMs - sinceMs),
                CatchUpTime = catchUp,
                RecentRebalances = recent.Count,
                Steering = group.Steering,
            };

            PartitionLagReport Report(Position position)
            {
                if (!sample.Backlogs.TryGetValue(position.Partition, out var backlog))
                {
                    return new() { Partition = position.Partition, Offset = position.Offset };
                }

                var hasLag = backlog.Records > 0;
                var expiresIn = hasLag && backlog.ExpiresAtMs is { } atMs ? Duration(atMs - nowMs) : (TimeSpan?)null;
                var isStalled = nowMs - progress[position.Partition].StalledSinceMs >= limitMs;
                var isLate = isStalled || withheld.Contains(position.Partition)
                    || trend.FindGrowthMs(sample, limitMs) is not null || catchUp > expiresIn;
                var isOwn = !group.IsManaged && !position.IsMeantToWait;
                return new()
                {
                    Partition = position.Partition,
                    Offset = position.Offset,
                    EndOffset = backlog.End,
                    Records = backlog.Records,
                    IsExact = backlog.IsExact,
                    NextOffset = hasLag ? backlog.Next : null,
                    Age = hasLag && backlog.NextTimestampMs >= 0 ? Duration(nowMs - backlog.NextTimestampMs) : null,
                    DeletedRecords = isOwn ? progress[position.Partition].Deleted : 0,
                    IsDeletionUncertain = isOwn && group.MayHaveMarkers && progress[position.Partition].IsUnseen,
                    RetentionUsed = hasLag ? backlog.RetentionUsed : 0,
                    ExpiresIn = expiresIn,
                    IsAtRisk = isOwn && hasLag && backlog.RetentionUsed >= RiskyRetention && (isLate || group.State == GroupState.Empty),
                    Cause = causes.GetValueOrDefault(position.Partition).Cause,
                    BlockingProducerId = hasLag ? backlog.BlockingProducer : null,
                };
            }
        }
    }

    private static TimeSpan Duration(long milliseconds) =>
        TimeSpan.FromMilliseconds(Math.Clamp(milliseconds, 0, (long)TimeSpan.MaxValue.TotalMilliseconds - 1));

    private LagSample Record(GroupProgress group, ReadOnlySpan<Backlog?> backlogs, long nowMs)
    {
        Dictionary<TopicPartition, Backlog> known = new(backlogs.Length);
        Dictionary<TopicPartition, PartitionProgress> next = new(backlogs.Length);
        long records = 0, ageMs = 0, waitedMs = -1;
        var hasNewReaders = false;
        for (var index = 0; index < backlogs.Length; index++)
        {
            var position = group.Positions[index];
            var before = progress.GetValueOrDefault(position.Partition);
            if (backlogs[index] is { } backlog)
            {
                next[position.Partition] = PartitionProgress.Of(before, position, backlog, observedMs, nowMs);
                if (before is not null && before.Position.Progress != position.Progress)
                {
                    waitedMs = Math.Max(waitedMs, nowMs - (before.StalledSinceMs ?? nowMs));
                }

                hasNewReaders |= before is { Position.IsSubscribed: false } && position.IsSubscribed;
                var unread = Math.Max(0, backlog.Records - position.OtherFinished);
                known[position.Partition] = position.OtherFinished == 0 ? backlog : backlog with { Records = unread, IsExact = false };
                records += unread;
                ageMs = unread > 0 && backlog.NextTimestampMs >= 0 ? Math.Max(ageMs, nowMs - backlog.NextTimestampMs) : ageMs;
            }
            else if (before is not null)
            {
                // A consumer cannot read a partition without a leader, so the wait is not held against it.
                next[position.Partition] = before with { StalledSinceMs = null };
            }
        }

        commitIntervalMs = waitedMs < 0 ? commitIntervalMs : waitedMs;
        progress = next;
        observedMs = nowMs;
        moves += waitedMs < 0 ? 0 : 1;
        var sample = new LagSample(nowMs, records, ageMs, moves, known);
        trend.Add(sample, isNewStart: hasNewReaders);
        return sample;
    }

    private Dictionary<TopicPartition, (LagCause Cause, long SinceMs)> FindPartitionCauses(
        LagSample sample, long stallMs, long transactionStallMs)
    {
        Dictionary<TopicPartition, (LagCause, long)> causes = [];
        foreach (var (partition, backlog) in sample.Backlogs)
        {
            if (progress[partition] is not { StalledSinceMs: { } stalledMs, Position: { IsMeantToWait: false } position } state)
            {
                continue;
            }

            // A leader of release 1.0.0 reports only its end, and one offset before that is usually a marker.
            if (backlog is { IsExact: false, Records: 1, NextTimestampMs: < 0 })
            {
                continue;
            }

            var sinceMs = Math.Max(stalledMs, state.SubscriptionSinceMs);
            var (cause, limitMs) = !position.IsSubscribed ? (LagCause.NoMembers, stallMs)
                : backlog.BlockingProducer is not null ? (LagCause.OpenTransaction, transactionStallMs)
                : (LagCause.StuckMember, stallMs);
            if (sample.AtMs - sinceMs >= limitMs)
            {
                causes[partition] = (cause, sinceMs);
            }
        }

        if (causes.Count == 0 && sample.AgeMs >= 3 * stallMs && trend.FindGrowthMs(sample, 3 * stallMs / 2) is { } growthMs)
        {
            var hot = trend.FindHotPartition(sample);
            foreach (var (partition, backlog) in sample.Backlogs.Where(pair => hot is null || pair.Key == hot))
            {
                if (backlog is { Records: > 0, BlockingProducer: null } && sample.AtMs - backlog.NextTimestampMs >= 3 * stallMs
                    && !progress[partition].Position.IsMeantToWait)
                {
                    causes[partition] = (hot is null ? LagCause.SlowMembers : LagCause.HotPartition, sample.AtMs - growthMs);
                }
            }
        }

        return causes;
    }

    /// <summary>A deployment also rebalances often, so a loop needs members that time out, or records that wait.</summary>
    private (LagCause, long)? FindRebalanceCause(GroupProgress group, List<PastRebalance> recent, LagSample sample, long stallMs)
    {
        var isUnstable = group.State is not (GroupState.Stable or GroupState.Empty or GroupState.Dead);
        unstableSinceMs = !isUnstable ? null
            : group.Rebalances is [{ EndedMs: null } running, ..] ? running.BeganMs
            : unstableSinceMs ?? sample.AtMs;
        if (unstableSinceMs is { } sinceMs && sample.AtMs - sinceMs >= stallMs)
        {
            return (LagCause.StuckRebalance, sinceMs);
        }

        if (recent.Count < MinLoopRebalances)
        {
            return null;
        }

        // The loop is over once the group has been quiet for twice its usual interval.
        var intervalMs = (recent[0].BeganMs - recent[^1].BeganMs) / (recent.Count - 1);
        var isOngoing = sample.AtMs - recent[0].BeganMs <= Math.Max(2 * intervalMs, DefaultStallMs / 4);
        var failures = recent.Count(static rebalance =>
            rebalance.Cause is RebalanceCause.MemberSilent or RebalanceCause.MemberLate or RebalanceCause.MemberFenced);
        return isOngoing && (failures >= MinLoopRebalances / 2 || IsWaiting()) ? (LagCause.RebalanceLoop, recent[^1].BeganMs) : null;

        bool IsWaiting() => progress.Values.Any(partition => sample.AtMs - partition.StalledSinceMs >= stallMs)
            || (sample.AgeMs >= stallMs && trend.FindGrowthMs(sample, stallMs) is not null);
    }

    private static (LagCause, long) MostUrgent(IEnumerable<(LagCause Cause, long SinceMs)> causes) => causes
        .OrderBy(static one => one.Cause switch { LagCause.OpenTransaction => 0, LagCause.StuckMember => 1, LagCause.Paused => 3, _ => 2 })
        .ThenBy(static one => one.SinceMs).FirstOrDefault();
}
