using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Appends what a node itself has to say, as dead letters and its audit, to partitions that any node leads.</summary>
public sealed class LeaderAppends
{
    /// <summary>Messages between nodes stay small.</summary>
    private const int PartBytes = 64 * 1024;

    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(10);

    private readonly ClusterState cluster;
    private readonly LocalPartitions partitions;
    private readonly NodeId self;
    private readonly Func<NodeId, ICanTell?> find;

    /// <param name="find">The <see cref="ShareServiceActor"/> of another node; null while its address is unknown.</param>
    internal LeaderAppends(ClusterState cluster, LocalPartitions partitions, NodeId self, Func<NodeId, ICanTell?> find) =>
        (this.cluster, this.partitions, this.self, this.find) = (cluster, partitions, self, find);

    /// <summary>Appends a batch; with no error every in-sync replica has it. After an error it may be there all the same.</summary>
    /// <param name="leader">Of the partition, as the image says.</param>
    public async Task<ReplicaError> RunAsync(TopicIdPartition partition, NodeId leader, byte[] batch)
    {
        if (leader == self)
        {
            return await DeadLetterAppend.RunAsync(partitions, partition, batch).ConfigureAwait(false);
        }

        if (leader == NodeId.None || find(leader) is not { } service)
        {
            return ReplicaError.NotLeader;
        }

        var id = Guid.NewGuid();
        var at = 0;
        for (; batch.Length - at > PartBytes; at += PartBytes)
        {
            service.Tell(new AppendDeadLetters(id, partition, batch.Length, batch[at..(at + PartBytes)]), ActorRefs.NoSender);
        }

        var last = new AppendDeadLetters(id, partition, batch.Length, batch[at..]);
        var appended = await service.AskBrokerAsync<DeadLettersAppended>(last, leader, cluster, NodeTimeout).ConfigureAwait(false);
        return appended?.Error ?? ReplicaError.NotLeader;
    }
}
