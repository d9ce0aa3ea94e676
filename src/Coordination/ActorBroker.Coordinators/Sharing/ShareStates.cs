using ActorBroker.Coordination;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Platform;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>The way to the coordinators of share partitions' states, on whichever node they are.</summary>
/// <param name="find">The <see cref="ShareServiceActor"/> of another node; null while its address is unknown.</param>
/// <param name="ensureTopic">Has the internal topic made when it is missing.</param>
public sealed class ShareStates(ShareStateCoordinators coordinators, LocalPartitions partitions, NodeId self, Func<NodeId, ICanTell?> find, Func<Task> ensureTopic, TimeProvider time)
{
    /// <summary>Longer than a coordinator takes when all is well. What is asked again after it has the same outcome as if it had been asked once.</summary>
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);
    private static readonly Backoff RetryBackoff = new(20, 250);

    public ShareStateCoordinators Coordinators => coordinators;

    /// <summary>Gets the source of broker failures; null to rely on timeouts only.</summary>
    internal ClusterState? Cluster { get; init; }

    /// <summary>Asks until there is an answer, also where the coordinator moves meanwhile. <see cref="CoordinatorError.CoordinatorNotAvailable"/>: there was none for too long.</summary>
    public async Task<ShareStateReply> AskAsync(SharePartitionKey key, ShareStateRequest request)
    {
        var started = time.GetTimestamp();
        for (var failures = 1; ; failures++)
        {
            var reply = await AskOnce(key, request).ConfigureAwait(false);
            if (!IsPassing(reply.Error))
            {
                return reply;
            }

            if (time.GetElapsedTime(started) >= (Cluster is { IsControllerUnreachable: true } ? BrokerRequests.IsolatedTimeout : Patience))
            {
                return new ShareStateReply(CoordinatorError.CoordinatorNotAvailable);
            }

            await Task.Delay(RetryBackoff.Delay(failures), time).ConfigureAwait(false);
        }
    }

    /// <summary>The high watermark of a partition as its leader has it; unknown when it cannot be asked.</summary>
    public async Task<Offset> FindEndAsync(TopicIdPartition partition, NodeId leader)
    {
        if (leader == self)
        {
            return KnownEnd.Of(partitions.Find(partition));
        }

        if (leader == NodeId.None || find(leader) is not { } service)
        {
            return Offset.Unknown;
        }

        var end = await service.AskBrokerAsync<PartitionEnd>(new AskPartitionEnd(partition), leader, Cluster, NodeTimeout)
            .ConfigureAwait(false);
        return end?.HighWatermark ?? Offset.Unknown;
    }

    private static bool IsPassing(CoordinatorError error) => error is CoordinatorError.CoordinatorNotAvailable or CoordinatorError.NotCoordinator or CoordinatorError.CoordinatorLoadInProgress;

    private async Task<ShareStateReply> AskOnce(SharePartitionKey key, ShareStateRequest request)
    {
        var id = key.ToString();
        if (coordinators.PartitionOf(id) < 0)
        {
            await ensureTopic().ConfigureAwait(false);
        }

        var leader = coordinators.LeaderOf(id);
        if (leader == self)
        {
            var local = new LocalReply();
            coordinators.Send<ShareStateReply>(id, request with { Token = CoordinatorCall.NextToken() }, local.Complete);
            return await local.Task.ConfigureAwait(false);
        }

        if (leader == NodeId.None || find(leader) is not { } service)
        {
            return new ShareStateReply(CoordinatorError.CoordinatorNotAvailable);
        }

        var reply = await service.AskBrokerAsync<ShareStateReply>(new AskShareState(key, request), leader, Cluster, NodeTimeout)
            .ConfigureAwait(false);
        return reply ?? new ShareStateReply(CoordinatorError.CoordinatorNotAvailable);
    }

    /// <summary>Continues the caller after the coordinator's mailbox run, on the same thread if possible.</summary>
    private sealed class LocalReply : TaskCompletionSource<ShareStateReply>, IThreadPoolWorkItem
    {
        private ShareStateReply? reply;

        public void Complete(ShareStateReply result)
        {
            reply = result;
            WorkChain.Services.Schedule(this);
        }

        public void Execute() => SetResult(reply!);
    }
}
