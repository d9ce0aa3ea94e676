using System.Collections.Concurrent;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Server;

namespace ActorBroker.Node.Lag;

/// <summary>A group's report from the periodic sample.</summary>
/// <param name="IsManaged">See <see cref="GroupProgress.IsManaged"/>.</param>
internal sealed record SampledLag(GroupLagReport Report, long AtMs, bool IsManaged)
{
    // Each scrape reads these totals of every group, so they are computed once.
    public long Records { get; } = Report.Records;

    public TimeSpan? Age { get; } = Report.Age;

    public long DeletedRecords { get; } = Report.Partitions.Sum(static one => one.IsDeletionUncertain ? 0 : one.DeletedRecords);

    public int PartitionsAtRisk { get; } = Report.Partitions.Count(static partition => partition.IsAtRisk);

    public double RetentionUsed { get; } = Report.Partitions.Select(static partition => partition.RetentionUsed).DefaultIfEmpty().Max();
}

/// <summary>
/// The one source of the lag of the groups that this node coordinates. A periodic sample feeds the metrics and the history, and
/// lets the trackers see progress. A query measures again. This class is thread-safe, but samples must not overlap.
/// </summary>
internal sealed class LagMonitor(GroupCoordinators groups, PositionReader positions, ClusterBacklogs backlogs, Clocks clocks) : IDisposable
{
    /// <summary>The limit for the idle groups in a query for all groups. Any group can be queried by name.</summary>
    private const int MaxListedIdleGroups = 10_000;

    private const int MaxListedIdlePositions = 50_000;
    private const int MaxConcurrentQueries = 4;
    private const int MaxConcurrentReads = 64;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, GroupLagTracker> trackers = [];
    private readonly ConcurrentDictionary<string, SampledLag> sampled = [];
    private readonly IdleGroups idle = new(groups.Directory);
    private readonly SemaphoreSlim queries = new(MaxConcurrentQueries);
    private readonly long createdMs = clocks.Policy.GetUtcNow().ToUnixTimeMilliseconds();
    private long sampledMs = clocks.Policy.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Gets the latest sample of the active groups, and of the idle ones that committed last.</summary>
    public IEnumerable<SampledLag> Latest => sampled.Select(static pair => pair.Value);

    private long NowMs => clocks.Policy.GetUtcNow().ToUnixTimeMilliseconds();

    public void Dispose() => sampled.Clear();

    public async Task SampleAsync()
    {
        var startedMs = NowMs;
        var active = ActiveIds();
        var due = idle.NextTurn();
        var (read, _) = await ReadAsync(active, due).ConfigureAwait(false);
        var reports = await MeasureAsync(read, isSample: true, stallMs: null).ConfigureAwait(false);
        for (var index = 0; index < read.Count; index++)
        {
            sampled[read[index].GroupId] = new(reports[index], NowMs, read[index].IsManaged);
        }

        foreach (var (id, _) in trackers)
        {
            if (!active.Contains(id) && !idle.Contains(id))
            {
                trackers.TryRemove(id, out _);
                sampled.TryRemove(id, out _);
            }
        }

        Volatile.Write(ref sampledMs, startedMs);
    }

    /// <summary>Returns the value of <see cref="LagEntry"/>.</summary>
    public async Task<CoordinatorLag> DescribeAsync(LagQuery query, Visibility visible)
    {
        if (!await queries.WaitAsync(ReadTimeout).ConfigureAwait(false))
        {
            return new([], IsComplete: false);
        }

        try
        {
            var (reports, isComplete) = query.Group is { } id
                ? await DescribeAsync([id], [], query).ConfigureAwait(false)
                : await DescribeAllAsync(query, visible).ConfigureAwait(false);
            var shown = reports.Select(report => Restrict(report, visible))
                .Where(report => IsTroubled(report) || (!query.OnlyTroubled && report.Partitions.Count > 0));
            return new([.. shown], isComplete);
        }
        finally
        {
            queries.Release();
        }
    }

    private static bool IsTroubled(GroupLagReport report) =>
        report.Cause != LagCause.None || report.UncommittedPartitions.Count > 0 || report.Steering is not null
        || report.Partitions.Any(static partition => partition.IsAtRisk || partition.DeletedRecords > 0);

    /// <summary>Removes what the caller could learn about topics that it may not describe.</summary>
    private static GroupLagReport Restrict(GroupLagReport report, Visibility visible)
    {
        var all = report.Partitions.Select(static one => one.Partition).Concat(report.UncommittedPartitions);
        var steered = report.Steering is { } steering
            ? steering.Paused.Union(steering.Move?.ToSelection() ?? PartitionSelection.None)
            : null;
        all = all.Concat(steered?.Named.Select(static named => new TopicPartition(named.Topic, 0)) ?? []);
        var hidden = all.Select(static partition => partition.Topic).Distinct().Where(topic => !visible.Topic(topic)).ToHashSet();
        if (hidden.Count == 0)
        {
            return report;
        }

        PartitionLagReport[] partitions = [.. report.Partitions.Where(one => !hidden.Contains(one.Partition.Topic))];
        var showsCause = report.Cause is LagCause.RebalanceLoop or LagCause.StuckRebalance
            || partitions.Any(partition => partition.Cause == report.Cause);
        return new()
        {
            GroupId = report.GroupId,
            Partitions = partitions,
            UncommittedPartitions = [.. report.UncommittedPartitions.Where(partition => !hidden.Contains(partition.Topic))],
            Cause = showsCause ? report.Cause : LagCause.None,
            CauseDuration = showsCause ? report.CauseDuration : null,
            RecentRebalances = report.RecentRebalances,
            Steering = steered?.Named.Any(named => hidden.Contains(named.Topic)) == true ? null : report.Steering,
        };
    }

    private HashSet<string> ActiveIds() => [.. groups.Directory.Active<GroupOverview>().Select(static group => group.GroupId)];

    /// <summary>A query for all groups must not wake every idle share group, so those come from the sample.</summary>
    private async Task<(IEnumerable<GroupLagReport>, bool)> DescribeAllAsync(LagQuery query, Visibility visible)
    {
        var isLoading = groups.Directory.IsLoading;
        HashSet<string> active = [.. ActiveIds().Where(visible.Group)];
        var resting = IdleGroups.MostRecent(groups.Directory, MaxListedIdleGroups, MaxListedIdlePositions)
            .Where(group => !active.Contains(group.Id) && visible.Group(group.Id)).ToLookup(static group => group.Type == GroupType.Share);
        var (reports, isComplete) = await DescribeAsync(active, resting[false], query).ConfigureAwait(false);
        var shares = resting[true].Select(group => sampled.GetValueOrDefault(group.Id)?.Report).OfType<GroupLagReport>();
        return (reports.Concat(shares), isComplete && !isLoading);
    }

    private async Task<(IEnumerable<GroupLagReport>, bool)> DescribeAsync(
        HashSet<string> active, IEnumerable<RestingGroup> resting, LagQuery query)
    {
        var (read, isComplete) = await ReadAsync(active, resting).ConfigureAwait(false);
        return (await MeasureAsync(read, isSample: false, query.StallMs).ConfigureAwait(false), isComplete);
    }

    private async Task<(List<GroupProgress> Groups, bool IsComplete)> ReadAsync(HashSet<string> active, IEnumerable<RestingGroup> resting)
    {
        List<GroupProgress> read = [];
        List<string> asked = [.. active];
        foreach (var group in resting.Where(group => !active.Contains(group.Id)))
        {
            if (group.Type == GroupType.Share)
            {
                asked.Add(group.Id);
            }
            else
            {
                read.Add(positions.Read(group));
            }
        }

        var expected = read.Count + asked.Count;
        read.AddRange(await AskAsync(asked).ConfigureAwait(false));
        return (read, read.Count == expected);
    }

    /// <summary>Returns the groups that respond in time. One that does not respond holds up only one of the concurrent reads.</summary>
    private async Task<IEnumerable<GroupProgress>> AskAsync(List<string> ids)
    {
        if (ids.Count == 0)
        {
            return [];
        }

        ConcurrentQueue<string> pending = new(ids);
        ConcurrentQueue<GroupProgress> found = [];
        var readers = Enumerable.Range(0, Math.Min(ids.Count, MaxConcurrentReads)).Select(async _ =>
        {
            while (pending.TryDequeue(out var id))
            {
                if (await positions.ReadAsync(id).ConfigureAwait(false) is { } group)
                {
                    found.Enqueue(group);
                }
            }
        });
        await Task.WhenAll(readers).WaitAsync(ReadTimeout, clocks.Waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        pending.Clear();
        return found.ToArray();
    }

    private async Task<GroupLagReport[]> MeasureAsync(List<GroupProgress> read, bool isSample, int? stallMs)
    {
        // A position past the end returns a log's bounds without counting its records.
        var bounds = read.SelectMany(static group => group.Uncommitted).Select(static one => new Position(one, long.MaxValue, true, 0));
        var measured = await backlogs.ReadAsync([.. read.SelectMany(static group => group.Positions), .. bounds], isSample)
            .ConfigureAwait(false);
        await DiscardOutdatedAsync(read, measured).ConfigureAwait(false);
        var reports = new GroupLagReport[read.Count];
        var nowMs = NowMs;
        var firstBounds = read.Sum(static group => group.Positions.Count);
        for (int index = 0, first = 0; index < read.Count; first += read[index++].Positions.Count)
        {
            // An idle group has stood still since its last commit. A query adds no tracker for it: the sample limits those.
            var group = read[index] with { MayHaveMarkers = backlogs.MayHaveMarkers };
            var sinceMs = group.IsIdle ? createdMs : Volatile.Read(ref sampledMs);
            var tracker = isSample || group.State is not (GroupState.Empty or GroupState.Dead)
                ? trackers.GetOrAdd(group.GroupId, static (_, sinceMs) => new(sinceMs), sinceMs)
                : trackers.GetValueOrDefault(group.GroupId) ?? new(sinceMs);
            var uncommitted = measured.AsSpan(firstBounds, group.Uncommitted.Count);
            reports[index] = tracker.Observe(group, measured.AsSpan(first, group.Positions.Count), nowMs, stallMs, uncommitted);
            firstBounds += group.Uncommitted.Count;
        }

        return reports;
    }

    /// <summary>
    /// Kafka Streams deletes records as soon as it has committed them, so a position that was read just before looks like a loss.
    /// Such a measurement counts only if the group still has that position.
    /// </summary>
    private async Task DiscardOutdatedAsync(List<GroupProgress> read, Backlog?[] measured)
    {
        List<(string GroupId, Position Position, int Index)> suspects = [];
        var index = 0;
        foreach (var group in read)
        {
            foreach (var position in group.Positions)
            {
                if (position.IsSubscribed && measured[index]?.Start > position.Offset)
                {
                    suspects.Add((group.GroupId, position, index));
                }

                index++;
            }
        }

        if (suspects.Count == 0)
        {
            return;
        }

        var current = (await AskAsync([.. suspects.Select(static one => one.GroupId).Distinct()]).ConfigureAwait(false))
            .SelectMany(static group => group.Positions.Select(one => (group.GroupId, one.Partition, one.Offset))).ToHashSet();
        foreach (var (groupId, position, at) in suspects)
        {
            if (!current.Contains((groupId, position.Partition, position.Offset)))
            {
                measured[at] = measured[at]! with { Start = position.Offset };
            }
        }
    }
}
