using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>The way from request handlers to the partitions that this node leads, as share groups read them. Any thread.</summary>
public sealed class SharePartitions
{
    private readonly IActorRef manager;
    private readonly QueueGroups queueGroups;
    private readonly QueuePartitions queues;

    internal SharePartitions(
        IActorRef manager, Func<string, ShareGroupConfig> configOf, QueueGroups queueGroups, LocalPartitions partitions)
    {
        (this.queueGroups, queues) = (queueGroups, new(queueGroups, partitions, configOf));
        this.manager = manager;
        ConfigOf = configOf;
    }

    /// <summary>The settings of a group.</summary>
    public Func<string, ShareGroupConfig> ConfigOf { get; }

    /// <summary>Gives records of a partition to a member.</summary>
    /// <param name="maxBytes">Unless the first batch alone is larger.</param>
    /// <param name="signal">Is set when there may be something, after there was nothing. New records in the log do not set it.</param>
    public Task<SharedRecords> AcquireAsync(SharePartitionKey key, AcquireRequest wanted, int maxBytes, ShareSignal signal) =>
        queueGroups.IsCandidate(key)
            ? AcquireFromQueueAsync(key, wanted, maxBytes, signal)
            : Ask(key, new AcquireShare(wanted, maxBytes, signal));

    /// <summary>Bytes of records that a member could have now.</summary>
    /// <inheritdoc cref="AcquireAsync"/>
    public Task<int> MeasureAsync(SharePartitionKey key, int maxBytes, ShareSignal signal) =>
        queueGroups.IsCandidate(key) ? Task.FromResult(int.MaxValue) : Ask(key, new MeasureShare(maxBytes, signal));

    /// <summary>Takes what a member says of its records: all of it, or nothing. Done when it is stored.</summary>
    /// <param name="acknowledgements">In the order of their offsets.</param>
    public Task<ShareError> AcknowledgeAsync(SharePartitionKey key, string memberId, IReadOnlyList<Acknowledgement> acknowledgements) =>
        queueGroups.IsCandidate(key)
            ? AcknowledgeToQueueAsync(key, memberId, acknowledgements)
            : Ask(key, new AcknowledgeShare(memberId, acknowledgements));

    /// <summary>How many records members of a group have, of the partitions that they read here.</summary>
    public async Task<IReadOnlyList<(TopicIdPartition Partition, long Records)>> CountAcquiredAsync(string groupId)
    {
        var asked = new TaskCompletionSource<IReadOnlyList<(SharePartitionKey Key, CountAcquired Count)>>(TaskCreationOptions.RunContinuationsAsynchronously);
        manager.Tell(new CountGroup(groupId, asked), ActorRefs.NoSender);
        var counts = await Task.WhenAll((await asked.Task.ConfigureAwait(false))
            .Select(static async one => (one.Key.Partition, await one.Count.Answer.ConfigureAwait(false)))).ConfigureAwait(false);
        return queueGroups.FindCandidate(groupId) is { } partition
            && await queues.TryFindAsync(new(groupId, partition)).ConfigureAwait(false) is { LockCount: > 0 and var locked }
                ? [.. counts, (partition, locked)]
                : counts;
    }

    /// <summary>A member does not read the partition any more: others may have what it had.</summary>
    public void Release(SharePartitionKey key, string memberId)
    {
        manager.Tell(new TellShare(key, new ReleaseShare(memberId)), ActorRefs.NoSender);
        if (queueGroups.IsCandidate(key))
        {
            _ = ReleaseFromQueueAsync(key, memberId);
        }
    }

    /// <summary>Nobody of the group reads from this node any more.</summary>
    public void Leave(string groupId) => manager.Tell(new LeaveGroup(groupId), ActorRefs.NoSender);

    private async Task<SharedRecords> AcquireFromQueueAsync(
        SharePartitionKey key, AcquireRequest wanted, int maxBytes, ShareSignal signal) =>
        await queues.AcquireAsync(key, wanted, maxBytes, signal).ConfigureAwait(false)
            ?? await Ask(key, new AcquireShare(wanted, maxBytes, signal)).ConfigureAwait(false);

    private async Task<ShareError> AcknowledgeToQueueAsync(
        SharePartitionKey key, string memberId, IReadOnlyList<Acknowledgement> decisions) =>
        await queues.AcknowledgeAsync(key, memberId, decisions).ConfigureAwait(false)
            ?? await Ask(key, new AcknowledgeShare(memberId, decisions)).ConfigureAwait(false);

    private async Task ReleaseFromQueueAsync(SharePartitionKey key, string memberId) =>
        (await queues.TryFindAsync(key).ConfigureAwait(false))?.Release(memberId);

    private Task<TAnswer> Ask<TAnswer>(SharePartitionKey key, SharePartitionRequest<TAnswer> request)
    {
        manager.Tell(new TellShare(key, request), ActorRefs.NoSender);
        return request.Answer;
    }
}
