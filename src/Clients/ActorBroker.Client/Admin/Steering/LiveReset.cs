using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>One reset of a running group's offsets.</summary>
/// <param name="partitions">Null for all partitions in which the group has offsets.</param>
/// <param name="description">Identifies the target, so that only the same reset continues an interrupted one.</param>
internal sealed class LiveReset(
    KafkaAdmin admin, ClusterClient cluster, string group, IReadOnlyCollection<TopicPartition>? partitions,
    Func<TopicPartition, OffsetTarget> targetOf, string description)
{
    private string Request => $"reset-offsets --live {description}";

    /// <summary>Returns what <see cref="RunAsync"/> would do if the members committed nothing more.</summary>
    public async Task<IReadOnlyList<OffsetMove>> PlanAsync(CancellationToken cancellation) =>
        (await PrepareAsync(new(new(cluster, group, null, cancellation), group), cancellation).ConfigureAwait(false)).Plan;

    public async Task<IReadOnlyList<OffsetMove>> RunAsync(IProgress<string>? progress, CancellationToken cancellation)
    {
        var steps = new LiveMove(new(cluster, group, progress, cancellation), group);
        var (pending, plan) = await PrepareAsync(steps, cancellation).ConfigureAwait(false);
        var move = pending ?? new() { Id = Guid.NewGuid(), Request = Request, Offsets = OffsetsOf(plan) };
        for (var isPending = pending is not null; ; isPending = true)
        {
            var status = await steps.ReleaseAsync(move, isPending).ConfigureAwait(false);
            plan = await PlanAsync(status, status.Steering!.Move, cancellation).ConfigureAwait(false);
            if (status.Steering.Move!.IsApplied || await steps.TryApplyAsync(move with { Offsets = OffsetsOf(plan) }).ConfigureAwait(false))
            {
                break;
            }
        }

        await steps.FinishAsync(move).ConfigureAwait(false);
        return plan;
    }

    private static PendingOffset[] OffsetsOf(IEnumerable<OffsetMove> plan) =>
        [.. plan.Select(static one => new PendingOffset(one.Partition, one.To))];

    private async Task<(PendingMove? Pending, IReadOnlyList<OffsetMove> Plan)> PrepareAsync(LiveMove steps, CancellationToken cancellation)
    {
        var status = await steps.InspectAsync(Request, partitions is null ? null : PartitionSelection.Of(partitions)).ConfigureAwait(false);
        var pending = status.Steering?.Move;
        if (pending is not null)
        {
            return (pending, await PlanAsync(status, pending, cancellation).ConfigureAwait(false));
        }

        // The lookup of an unknown partition's offsets would be retried until it times out.
        var topics = new SkippedRecords(admin, cluster.Options, group, cancellation);
        foreach (var topic in (partitions ?? []).GroupBy(static one => one.Topic, static one => one.Partition))
        {
            if (topic.Max() >= await topics.CountPartitionsAsync(topic.Key).ConfigureAwait(false))
            {
                throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic {topic.Key} has no partition {topic.Max()}.");
            }
        }

        var plan = await PlanAsync(status, null, cancellation).ConfigureAwait(false);
        return plan.Count == 0 ? throw new KafkaException(ErrorCode.InvalidRequest, $"Group {group} has no offsets to reset.")
            : plan.FirstOrDefault(one => one.To != one.Wanted && targetOf(one.Partition).Way == OffsetTarget.Kind.Offset) is { } outside
                ? throw new KafkaException(
                    ErrorCode.OffsetOutOfRange, $"{outside.Partition} has no offset {outside.Wanted}. The nearest one is {outside.To}.")
            : (null, plan);
    }

    /// <summary>
    /// A time is looked up only once, so that a later attempt rewinds as far. Other targets follow the group and the log.
    /// </summary>
    private Task<IReadOnlyList<OffsetMove>> PlanAsync(SteeringStatus status, PendingMove? move, CancellationToken cancellation)
    {
        if (move is { IsApplied: true })
        {
            return Task.FromResult<IReadOnlyList<OffsetMove>>(
                [.. move.Offsets.Select(static one => new OffsetMove(one.Partition, null, one.Offset, one.Offset))]);
        }

        var committed = status.Committed.ToDictionary(static one => one.Partition, static one => one.Offset);
        var stored = move?.Offsets.ToDictionary(static one => one.Partition, static one => one.Offset);
        return new OffsetMoves(admin).PlanAsync(
            committed, stored?.Keys ?? partitions,
            partition => stored is not null && targetOf(partition).IsTime ? OffsetTarget.At(stored[partition]) : targetOf(partition),
            cancellation);
    }
}
