using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>
/// Decides when a partition may move to another member, and which commits come too late. The lock of
/// <see cref="PartitionStates"/> guards it.
/// </summary>
internal sealed class PartitionHandover
{
    /// <summary>The partitions that were taken away, with the end of the records that the application still had.</summary>
    private readonly Dictionary<TopicPartition, (long? InUseUntil, bool IsLost)> former = [];
    private readonly Dictionary<string, Guid> firstTopicIds = [];
    private (List<PartitionState> States, TaskCompletionSource Released)? pending;
    private TopicPartition? lostInUse;
    private bool isWaiting;

    /// <summary>Notes that the application requests a record, and so is between records.</summary>
    /// <param name="forgetsLoss">Whether commits are automatic, so that no later commit is meant for the earlier records.</param>
    public void BeginConsume(bool forgetsLoss)
    {
        (isWaiting, lostInUse) = (true, forgetsLoss ? null : lostInUse);
        if (pending is not null)
        {
            ReleaseIfUnused();
        }
    }

    /// <summary>Notes that a consume call returns, with or without a record.</summary>
    public void EndConsume() => isWaiting = false;

    /// <summary>Returns a task that completes when the application processes no record of the partitions.</summary>
    public Task WhenReleased(List<PartitionState> states)
    {
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        pending = (states, released);
        ReleaseIfUnused();
        return released.Task;
    }

    /// <summary>Call it after records were finished.</summary>
    public void ReleaseIfUnused()
    {
        if (pending is var (states, released) && (isWaiting || states.TrueForAll(static state => state.InUseUntil is null)))
        {
            pending = null;
            released.SetResult();
        }
    }

    public void OnRemoved(PartitionState state, bool isLost)
    {
        former[state.Partition] = (state.InUseUntil ?? former.GetValueOrDefault(state.Partition).InUseUntil, isLost);
        lostInUse = isLost && state.InUseUntil is not null ? state.Partition : lostInUse;
        if (state.FirstTopicId != Guid.Empty)
        {
            firstTopicIds.TryAdd(state.Partition.Topic, state.FirstTopicId);
        }
    }

    /// <inheritdoc cref="PartitionState.FormerTopicId"/>
    public Guid FirstIdOf(string topic) => firstTopicIds.GetValueOrDefault(topic);

    /// <summary>After a seek, a lower offset is the application's intention.</summary>
    public void OnSeek(TopicPartition partition) => former.Remove(partition);

    public void OnLeft() => (pending, lostInUse) = (null, null);

    /// <summary>Returns the error for a commit of the positions, if the application has a record that it cannot include.</summary>
    public KafkaException? TakeLoss()
    {
        (var lost, lostInUse) = (lostInUse, null);
        return lost is { } partition ? TooLate(partition, isLost: true) : null;
    }

    /// <summary>Returns the error for an offset that another member's commits may have overtaken; null if it can be committed.</summary>
    /// <param name="current">The partition's state if it is assigned.</param>
    public KafkaException? Check(TopicPartition partition, long offset, PartitionState? current) =>
        former.TryGetValue(partition, out var earlier)
        && (current is null || (offset <= earlier.InUseUntil && (current.Origin < 0 || offset < current.Origin)))
            ? TooLate(partition, earlier.IsLost)
            : null;

    private static KafkaException TooLate(TopicPartition partition, bool isLost) => isLost
        ? new(ErrorCode.IllegalGeneration, $"Failed to commit {partition}: the consumer has lost the partition, so its uncommitted "
            + "records are delivered again. If processing took too long, raise max.poll.interval.ms.")
        : new(ErrorCode.RebalanceInProgress, $"Failed to commit {partition}: the partition was revoked, so its uncommitted records are "
            + "delivered again. Commit before the next consume call, or in IRebalanceListener.OnRevokedAsync.");
}
