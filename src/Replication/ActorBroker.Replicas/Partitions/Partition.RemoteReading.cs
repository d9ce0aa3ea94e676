using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

public sealed partial class Partition
{
    internal LocalPartitions? Host { private get; init; }

    /// <summary>Gets the reader of the remote store; null if the node has no store.</summary>
    internal IRemoteTier? RemoteTier => Host?.RemoteTier;

    internal RemoteLog RemoteLog => Cluster?.Image.RemoteLogOf(new TopicIdPartition(TopicId, Id.Partition)) ?? RemoteLog.Empty;

    /// <summary>Gets the topic's name in the keys of its remote objects. It differs after an undelete with a new name.</summary>
    internal string RemoteName => Cluster?.Image.RemoteNameOf(TopicId) ?? Id.Topic;

    /// <summary>Returns whether only the remote store has an offset.</summary>
    internal bool IsRemote(Offset offset) => Log?.View is { } view && offset >= view.LogStartOffset && offset < view.LocalStartOffset;

    /// <summary>Reads at least one batch if there is any, and waits for the remote store if necessary.</summary>
    internal async ValueTask<PartitionRead> ReadAsync(Offset from, int maxBytes, ReadIsolation isolation, CancellationToken cancellation)
    {
        while (true)
        {
            var read = Read(from, maxBytes, isolation, atLeastOneBatch: true, LeaderEpoch.Unknown);
            if (read.Pending is null)
            {
                return read;
            }

            await read.Pending.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Continues a read that the local log has rejected. The segment may have left the disk during that read.</summary>
    private PartitionRead ReadRemote(in PartitionRead empty, Offset from, int maxBytes, ReadIsolation isolation, bool atLeastOneBatch)
    {
        if (Log?.View is not { } view)
        {
            return PartitionRead.Failed(ReplicaError.NotLeader);
        }

        if (from < view.LogStartOffset || from >= view.LocalStartOffset)
        {
            return PartitionRead.Failed(ReplicaError.OffsetOutOfRange);
        }

        var range = new RemoteRange(this, from, Offset.Min(view.LocalStartOffset, End(view, isolation)));
        if (from >= range.End || (maxBytes <= 0 && !atLeastOneBatch))
        {
            return empty;
        }

        try
        {
            if (RequireRemoteTier().Read(range, maxBytes, atLeastOneBatch) is not { } read)
            {
                return Read(range.End, maxBytes, isolation, atLeastOneBatch, LeaderEpoch.Unknown);
            }

            var aborted = isolation == ReadIsolation.Committed ? read.Aborted : null;
            return empty with { Records = read.Records, Aborted = aborted, Pending = read.Pending, IsRemote = true };
        }
        catch (RemoteReadException)
        {
            return PartitionRead.Failed(ReplicaError.Unreadable) with { IsRemote = true };
        }
    }

    /// <exception cref="RemoteReadException">The node has no store.</exception>
    internal IRemoteTier RequireRemoteTier() =>
        RemoteTier ?? throw new RemoteReadException($"{Id} has remote records, but tiering.store is not set on node {Self}.");
}
