using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;

namespace ActorBroker.Cli.Groups;

/// <summary>The parts of <c>groups describe</c> that come from the coordinator's lag report.</summary>
/// <param name="report">Null if the coordinator does not measure lag.</param>
/// <param name="isDetailed">Whether to add to Kafka's output, which scripts parse.</param>
internal sealed class GroupLagPrinter(CommandContext context, GroupDescription group, GroupLagReport? report, bool isDetailed)
{
    private readonly Dictionary<TopicPartition, PartitionLagReport> partitions =
        report?.Partitions.ToDictionary(static one => one.Partition) ?? [];

    public string[] Headings => isDetailed && report is not null ? ["#AGE"] : [];

    public PartitionLagReport? Of(TopicPartition partition) => partitions.GetValueOrDefault(partition);

    public string[] Cells(TopicPartition partition) =>
        Headings is [] ? [] : [Of(partition)?.Age is { } age ? LagFindings.Duration(age).Replace(" ", "", StringComparison.Ordinal) : "-"];

    public static double? Seconds(TimeSpan? time) => time is { } known ? Math.Round(known.TotalSeconds, 1) : null;

    /// <summary>Returns the group's totals for <c>--json</c>.</summary>
    public object? Summary() => report is null ? null : new
    {
        report.Records,
        AgeSeconds = Seconds(report.Age),
        report.IsExact,
        Cause = report.Cause == LagCause.None ? null : $"{report.Cause}",
        CatchUpSeconds = Seconds(report.CatchUpTime),
        Findings = LagFindings.Of(report, group.Members).Select(static finding => new { finding.What, finding.Advice }),
    };

    /// <summary>Returns the group's pause and unfinished move for <c>--json</c>.</summary>
    public object? Steering() => report?.Steering is not { } steering ? null : new
    {
        Paused = $"{steering.Paused}",
        steering.ChangedAt,
        steering.Obstacle,
        Move = steering.Move is not { } move ? null : new
        {
            move.Request,
            move.IsApplied,
            Offsets = move.Offsets.Select(static one => new { one.Partition.Topic, one.Partition.Partition, NewOffset = one.Offset }),
        },
    };

    /// <summary>Prints how far the group is behind, and why. Without details, only the findings are printed, to standard error.</summary>
    public void Explain()
    {
        if (report is null)
        {
            return;
        }

        if (isDetailed && report.Records > 0)
        {
            var estimate = report.CatchUpTime is { } time ? $" At its present rate it catches up in {LagFindings.Duration(time)}." : "";
            context.Line();
            context.Line($"Group {group.GroupId} is {LagFindings.Distance(report)}.{estimate}");
        }

        foreach (var finding in LagFindings.Of(report, group.Members))
        {
            (isDetailed ? context.Out : context.Error).WriteLine($"Warning: {finding}");
        }
    }
}
