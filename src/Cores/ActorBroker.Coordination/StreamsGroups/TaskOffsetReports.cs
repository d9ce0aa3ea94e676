using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>The task offsets that members have reported. They are not stored: members report them again to a new coordinator.</summary>
internal sealed class TaskOffsetReports
{
    /// <summary>The number of report intervals after which a warm-up task with an unknown lag is no longer awaited.</summary>
    private const long MaxIntervalsWithoutLag = 3;

    /// <summary>The report interval of a member that has a warm-up task with an unknown lag.</summary>
    private const int ProbeIntervalMs = 5_000;

    /// <summary>
    /// The time without progress after which a task with an unknown end offset has caught up. Kafka Streams never learns the
    /// end offset of an empty changelog.
    /// </summary>
    private const int MaxIdleMs = 20_000;

    private readonly Dictionary<string, Report> reports = [];

    public IReadOnlyDictionary<TaskId, long> OffsetsOf(string memberId) =>
        reports.GetValueOrDefault(memberId)?.Offsets ?? ImmutableDictionary<TaskId, long>.Empty;

    public IReadOnlyDictionary<TaskId, long> EndOffsetsOf(string memberId) =>
        reports.GetValueOrDefault(memberId)?.EndOffsets ?? ImmutableDictionary<TaskId, long>.Empty;

    /// <param name="warmup">The member's current warm-up tasks.</param>
    public void Update(StreamsHeartbeat request, IEnumerable<TaskId> warmup, long nowMs)
    {
        var before = reports.GetValueOrDefault(request.MemberId);
        reports[request.MemberId] = new Report(
            request.Version, request.TaskOffsets ?? before?.Offsets, request.TaskEndOffsets ?? before?.EndOffsets,
            warmup.ToImmutableDictionary(static task => task, WaitOf));

        LagWait WaitOf(TaskId task) =>
            before is null || LagOf(request.MemberId, task) is not null || !before.Waits.TryGetValue(task, out var wait) ? new(nowMs, nowMs)
            : Known(request.TaskOffsets ?? before.Offsets, task) == Known(before.Offsets, task) ? wait
            : wait with { ProgressAtMs = nowMs };
    }

    /// <summary>Returns how often the member is to report its offsets.</summary>
    public int IntervalMsOf(string memberId, StreamsGroupSettings settings) =>
        reports[memberId].Waits.Keys.Any(task => LagOf(memberId, task) is null)
            ? Math.Min(ProbeIntervalMs, settings.TaskOffsetIntervalMs)
            : settings.TaskOffsetIntervalMs;

    public void Remove(string memberId) => reports.Remove(memberId);

    /// <summary>Returns whether the member is behind on a task's state, and can be expected to report when it has caught up.</summary>
    public bool NeedsWarmup(string memberId, TaskId task, StreamsGroupSettings settings, long nowMs)
    {
        if (LagOf(memberId, task) is { } lag)
        {
            return lag > settings.AcceptableRecoveryLag;
        }

        if (!reports.TryGetValue(memberId, out var report))
        {
            return true; // the coordinator has just loaded the group, and the member's next heartbeat decides
        }

        if (report.Waits.TryGetValue(task, out var wait) && (report.Version > 0 || report.Offsets is not null))
        {
            var isIdle = report.EndOffsets?.GetValueOrDefault(task) == long.MaxValue && nowMs - wait.ProgressAtMs >= MaxIdleMs;
            return !isIdle && nowMs - wait.SinceMs < MaxIntervalsWithoutLag * settings.TaskOffsetIntervalMs;
        }

        // A member without any state may have had nothing to report yet. Clients before Kafka 4.4 never report.
        return report.Offsets is not null || (report.Version > 0 && reports.Values.Any(static other => other.Offsets is not null));
    }

    /// <summary>Kafka Streams reports an unknown sum as the maximum value.</summary>
    private static long? Known(IReadOnlyDictionary<TaskId, long>? offsets, TaskId task) =>
        offsets is not null && offsets.TryGetValue(task, out var offset) && offset is >= 0 and < long.MaxValue ? offset : null;

    private long? LagOf(string memberId, TaskId task) => Known(OffsetsOf(memberId), task) is { } offset
        ? (Known(EndOffsetsOf(memberId), task) ?? reports.Values.Max(other => Known(other.EndOffsets, task))) - offset
        : null;

    private sealed record Report(
        int Version,
        IReadOnlyDictionary<TaskId, long>? Offsets,
        IReadOnlyDictionary<TaskId, long>? EndOffsets,
        ImmutableDictionary<TaskId, LagWait> Waits);

    /// <summary>Since when the lag of a warm-up task has been unknown, and when its offset last changed.</summary>
    private readonly record struct LagWait(long SinceMs, long ProgressAtMs);
}
