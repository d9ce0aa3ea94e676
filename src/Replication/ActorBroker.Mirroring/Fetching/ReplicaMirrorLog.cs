using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>The local part of a replica's log, including its uncommitted end.</summary>
internal sealed class ReplicaMirrorLog(Partition replica) : IMirrorLog
{
    public long StartOffset => Known(replica.Log?.View.LocalStartOffset ?? Offset.Unknown);

    public long EndOffset => Known(replica.LogEndOffset);

    public ReadOnlyMemory<byte> ReadBatch(long offset)
    {
        var read = replica.Read(new Offset(offset), 1, ReadIsolation.LogEnd, atLeastOneBatch: true, LeaderEpoch.Unknown);
        try
        {
            return read is { Error: ReplicaError.None, Pending: null }
                ? read.Records.ToArray()
                : throw new IOException(
                    $"Failed to read offset {offset} of {replica.Id}: {(read.IsRemote ? "it has left the disk" : read.Error)}.");
        }
        finally
        {
            read.Records.Release();
        }
    }

    private long Known(Offset offset) => offset == Offset.Unknown ? throw new IOException($"{replica.Id} is not open.") : offset.Value;
}
