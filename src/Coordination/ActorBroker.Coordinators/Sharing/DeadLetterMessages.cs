using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>To the leader of a dead-letter topic's partition: some bytes of a batch that it is to append. The last ones are answered with <see cref="DeadLettersAppended"/>.</summary>
/// <param name="BatchId">Tells the batch from others on their way.</param>
/// <param name="Size">Of the whole batch, in bytes.</param>
internal sealed record AppendDeadLetters(Guid BatchId, TopicIdPartition Partition, int Size, byte[] Bytes);

/// <summary>What came of a batch; with no error it is as safe as its topic makes it.</summary>
internal sealed record DeadLettersAppended(ReplicaError Error);

/// <summary>Puts together the batches that come in parts. One whose rest never comes makes way for later ones.</summary>
internal sealed class ArrivingBatches
{
    private const int MaxBytes = 64 * 1024 * 1024;

    private readonly OrderedDictionary<Guid, MemoryStream> batches = [];
    private long bytes;

    /// <returns>The whole batch; null while there is more to come, or something is missing.</returns>
    public byte[]? Add(AppendDeadLetters part)
    {
        if (part.Bytes.Length == part.Size)
        {
            return part.Bytes;
        }

        if (!batches.TryGetValue(part.BatchId, out var batch))
        {
            batches.Add(part.BatchId, batch = new MemoryStream());
        }

        batch.Write(part.Bytes);
        bytes += part.Bytes.Length;
        if (batch.Length >= part.Size)
        {
            Remove(part.BatchId);
            return batch.Length == part.Size ? batch.ToArray() : null;
        }

        while (bytes > MaxBytes)
        {
            Remove(batches.GetAt(0).Key);
        }

        return null;
    }

    private void Remove(Guid id)
    {
        if (batches.Remove(id, out var batch))
        {
            bytes -= batch.Length;
        }
    }
}
