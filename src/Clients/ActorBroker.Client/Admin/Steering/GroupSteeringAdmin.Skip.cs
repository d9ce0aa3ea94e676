using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

public sealed partial class GroupSteeringAdmin
{
    private const int MaxPreviewRecords = 10;

    /// <summary>Finds the records that a skip would pass over, and changes nothing. It needs Read on the topic.</summary>
    /// <remarks>If the same skip was interrupted, the plan finishes that one.</remarks>
    /// <param name="through">The last offset to skip; null for only the next record.</param>
    /// <param name="copyTopic">An existing topic that gets a copy of each record first; null for none.</param>
    /// <exception cref="KafkaException">The group cannot be steered, or the record does not exist.</exception>
    public async Task<SkipPlan> PlanSkipAsync(
        string groupId, TopicPartition partition, long? through = null, string? copyTopic = null, CancellationToken cancellation = default)
    {
        var request = $"skip -t {partition.Topic}:{partition.Partition}{(through is null ? "" : $" --through {through}")}"
            + (copyTopic is null ? "" : $" --to {copyTopic}");
        var status = await new LiveMove(new(cluster, groupId, null, cancellation), groupId)
            .InspectAsync(request, PartitionSelection.Of([partition])).ConfigureAwait(false);
        var records = new SkippedRecords(admin, cluster.Options, groupId, cancellation);
        var pending = status.Steering?.Move;
        var topic = (await admin.DescribeTopicsAsync([partition.Topic], cancellation).ConfigureAwait(false))[0];
        if (pending is not null && (topic.Error == ErrorCode.UnknownTopicOrPartition
            || (topic.Error == ErrorCode.None && (pending.TopicId ?? topic.TopicId) != topic.TopicId)))
        {
            throw Invalid($"Topic {partition.Topic} was deleted during '{request}'. Undelete it, or resume the group to cancel the skip.");
        }

        var (from, end) = pending is null
            ? await FindRangeAsync(groupId, partition, through, status, records).ConfigureAwait(false)
            : (pending.Offsets[0].Expected!.Value, pending.Offsets[0].Offset);
        List<ConsumeResult> preview = [];
        var count = 0L;
        await foreach (var record in records.ReadAsync(partition, from, end).ConfigureAwait(false))
        {
            if (count++ < MaxPreviewRecords)
            {
                preview.Add(record);
            }

            if (through is null)
            {
                end = record.Offset + 1;
                break;
            }
        }

        if (pending is not null)
        {
            return new(groupId, pending, isInterrupted: true, count, preview);
        }

        if (count == 0 || copyTopic == partition.Topic)
        {
            throw Invalid(count == 0
                ? $"Group {groupId} has no record to skip in {partition}: its committed offset is {from}, and no committed record "
                    + $"follows{(through is null ? "" : $" up to offset {through}")}."
                : $"The copies cannot go to {copyTopic}, where the group would read them again.");
        }

        var move = new PendingMove
        {
            Id = Guid.NewGuid(),
            Request = request,
            Offsets = [new(partition, end, from)],
            TopicId = topic.TopicId,
            CopyTopic = copyTopic,
            CopyStart = copyTopic is null ? 0 : await records.FindOffsetAsync(
                await records.FindDestinationAsync(partition, copyTopic).ConfigureAwait(false), OffsetSpec.Latest).ConfigureAwait(false),
        };
        return new(groupId, move, isInterrupted: false, count, preview);
    }

    /// <summary>Pauses a partition, moves its committed offset past the planned records, and resumes it.</summary>
    /// <remarks>It needs Write on the plan's <see cref="SkipPlan.CopyTopic"/>. If a copy fails, the partition stays paused.</remarks>
    /// <param name="progress">Receives what the operation is waiting for.</param>
    /// <returns>False if nothing was skipped, because the committed offset has moved since the plan was made.</returns>
    /// <exception cref="KafkaException">A request was rejected.</exception>
    public async Task<bool> SkipAsync(SkipPlan plan, IProgress<string>? progress = null, CancellationToken cancellation = default)
    {
        var steps = new LiveMove(new(cluster, plan.GroupId, progress, cancellation), plan.GroupId);
        for (var isPending = plan.IsInterrupted; ; isPending = true)
        {
            var status = await steps.ReleaseAsync(plan.Move, isPending).ConfigureAwait(false);
            if (status.Steering!.Move!.IsApplied)
            {
                break;
            }

            if (status.Committed is not [var committed] || committed.Offset != plan.From)
            {
                await steps.CancelAsync(plan.Move).ConfigureAwait(false);
                return false;
            }

            if (plan.CopyTopic is not null)
            {
                progress?.Report($"Copying to {plan.CopyTopic}");
                try
                {
                    await new SkippedRecords(admin, cluster.Options, plan.GroupId, cancellation).CopyAsync(plan.Move).ConfigureAwait(false);
                }
                catch (KafkaException) when (status.Steering.Paused.Contains(plan.Partition))
                {
                    // Otherwise only a resume could cancel the skip, and it would also end the operator's pause.
                    await steps.CancelAsync(plan.Move).ConfigureAwait(false);
                    throw;
                }
            }

            if (await steps.TryApplyAsync(plan.Move).ConfigureAwait(false))
            {
                break;
            }
        }

        await steps.FinishAsync(plan.Move).ConfigureAwait(false);
        return true;
    }

    /// <summary>Returns the committed offset, and the offset before which the records to skip are.</summary>
    private static async Task<(long From, long End)> FindRangeAsync(
        string groupId, TopicPartition partition, long? through, SteeringStatus status, SkippedRecords records)
    {
        if (partition.Partition >= await records.CountPartitionsAsync(partition.Topic).ConfigureAwait(false))
        {
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic {partition.Topic} has no partition {partition.Partition}.");
        }

        if (status.Committed is not [{ Offset: var from }])
        {
            throw Invalid($"Group {groupId} has no committed offset in {partition}. Give it one with a live reset.");
        }

        var start = await records.FindOffsetAsync(partition, OffsetSpec.Earliest).ConfigureAwait(false);
        var end = await records.FindOffsetAsync(partition, OffsetSpec.Latest).ConfigureAwait(false);
        return from < start ? throw Invalid($"The record at the committed offset {from} of {partition} was deleted. Use a live reset.")
            : through < from ? throw Invalid($"Group {groupId} is already past offset {through} of {partition}: it has committed {from}.")
            : through >= end ? throw Invalid($"{partition} has no offset {through}: its committed records end before {end}.")
            : (from, through + 1 ?? end);
    }
}
