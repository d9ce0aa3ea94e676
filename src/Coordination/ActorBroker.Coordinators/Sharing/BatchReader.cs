using System.Buffers;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Reads whole batches of a partition, where a share group has to know what is in them.</summary>
internal sealed class BatchReader(Partition partition, ReadIsolation isolation)
{
    /// <summary>Read at once; a larger batch is read whole.</summary>
    private const int ReadBytes = 256 * 1024;

    /// <summary>Gets one batch after the other.</summary>
    /// <returns>Whether the next one is wanted.</returns>
    public delegate bool Visitor(LogBatch known, RecordBatchView batch);

    /// <summary>Reads some batches from the one that holds <paramref name="from"/> on; none at the end of the log.</summary>
    public ReplicaError Read(Offset from, Visitor visit) =>
        Visit(partition.Read(from, ReadBytes, isolation, atLeastOneBatch: true, LeaderEpoch.Unknown), visit);

    /// <summary>Reads like <see cref="Read"/>, but waits for remote batches.</summary>
    /// <exception cref="RemoteReadException">The remote batches are unavailable.</exception>
    public async Task<ReplicaError> ReadAsync(Offset from, Visitor visit)
    {
        // In a debug build, awaiting the result itself needs a reference to Storage (CS0012).
        var reading = partition.ReadAsync(from, ReadBytes, isolation, CancellationToken.None).AsTask();
        await ((Task)reading).ConfigureAwait(false);
        return reading.Result.IsRemote && reading.Result.Error != ReplicaError.None
            ? throw new RemoteReadException($"Failed to read offset {from} of {partition.Id} from the remote store.")
            : Visit(reading.Result, visit);
    }

    private static ReplicaError Visit(in PartitionRead read, Visitor visit)
    {
        if (read.Error != ReplicaError.None)
        {
            return read.Error;
        }

        var buffer = ArrayPool<byte>.Shared.Rent(read.Records.Size);
        try
        {
            read.Records.CopyTo(buffer);
            ReadOnlySpan<byte> log = buffer.AsSpan(0, read.Records.Size);
            foreach (var known in AbortedBatches.Mark(read.Records.ReadHeaders(new Offset(long.MaxValue)), read.Aborted))
            {
                if (!RecordBatchView.TryRead(log, out var batch, out _))
                {
                    return ReplicaError.Unreadable;
                }

                if (!visit(known, batch))
                {
                    break;
                }

                log = log[batch.SizeInBytes..];
            }

            return ReplicaError.None;
        }
        catch (IOException)
        {
            return ReplicaError.Unreadable;
        }
        finally
        {
            read.Records.Release();
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
