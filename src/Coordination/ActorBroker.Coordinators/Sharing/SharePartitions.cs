using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using Akka.Actor;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>The way from request handlers to the partitions that this node leads, as share groups read them. Any thread.</summary>
public sealed class SharePartitions
{
    private readonly IActorRef manager;

    internal SharePartitions(IActorRef manager, Func<string, ShareGroupConfig> configOf)
    {
        this.manager = manager;
        ConfigOf = configOf;
    }

    /// <summary>The settings of a group.</summary>
    public Func<string, ShareGroupConfig> ConfigOf { get; }

    /// <summary>Gives records of a partition to a member.</summary>
    /// <param name="maxBytes">Unless the first batch alone is larger.</param>
    /// <param name="signal">Is set when there may be something, after there was nothing. New records in the log do not set it.</param>
    public Task<SharedRecords> AcquireAsync(SharePartitionKey key, AcquireRequest wanted, int maxBytes, ShareSignal signal) => Ask(key, new AcquireShare(wanted, maxBytes, signal));

    /// <summary>Bytes of records that a member could have now.</summary>
    /// <inheritdoc cref="AcquireAsync"/>
    public Task<int> MeasureAsync(SharePartitionKey key, int maxBytes, ShareSignal signal) => Ask(key, new MeasureShare(maxBytes, signal));

    /// <summary>Takes what a member says of its records: all of it, or nothing. Done when it is stored.</summary>
    /// <param name="acknowledgements">In the order of their offsets.</param>
    public Task<ShareError> AcknowledgeAsync(SharePartitionKey key, string memberId, IReadOnlyList<Acknowledgement> acknowledgements) => Ask(key, new AcknowledgeShare(memberId, acknowledgements));

    /// <summary>How many records members of a group have, of the partitions that they read here.</summary>
    public async Task<IReadOnlyList<(TopicIdPartition Partition, long Records)>> CountAcquiredAsync(string groupId)
    {
        var asked = new TaskCompletionSource<IReadOnlyList<(SharePartitionKey Key, CountAcquired Count)>>(TaskCreationOptions.RunContinuationsAsynchronously);
        manager.Tell(new CountGroup(groupId, asked), ActorRefs.NoSender);
        return await Task.WhenAll((await asked.Task.ConfigureAwait(false)).Select(static async one => (one.Key.Partition, await one.Count.Answer.ConfigureAwait(false)))).ConfigureAwait(false);
    }

    /// <summary>A member does not read the partition any more: others may have what it had.</summary>
    public void Release(SharePartitionKey key, string memberId) => manager.Tell(new TellShare(key, new ReleaseShare(memberId)), ActorRefs.NoSender);

    /// <summary>Nobody of the group reads from this node any more.</summary>
    public void Leave(string groupId) => manager.Tell(new LeaveGroup(groupId), ActorRefs.NoSender);

    private Task<TAnswer> Ask<TAnswer>(SharePartitionKey key, SharePartitionRequest<TAnswer> request)
    {
        manager.Tell(new TellShare(key, request), ActorRefs.NoSender);
        return request.Answer;
    }
}
