using ActorBroker.Model;

namespace ActorBroker.Client.Hosting;

/// <summary>
/// The unfinished records of one assignment of a partition. Records that must stay in order form a linked list, of
/// which only the head can be queued.
/// </summary>
internal sealed class PartitionBacklog(TopicPartition partition, RecordOrdering ordering)
{
    private readonly Dictionary<ReadOnlyMemory<byte>, PendingRecord> tails = new(KeyComparer.Instance);

    public TopicPartition Partition => partition;

    /// <summary>Gets the records that can start now, oldest first.</summary>
    public PriorityQueue<PendingRecord, long> Ready { get; } = new();

    /// <summary>Gets or sets the number of unfinished records that are not running.</summary>
    public int Waiting { get; set; }

    public int RunningBatches { get; set; }

    /// <summary>Gets or sets whether the partition is paused, so that waiting would not fill a batch.</summary>
    public bool IsFull { get; set; }

    /// <summary>Gets or sets whether the partition is being revoked, so that no record may start.</summary>
    public bool IsStopped { get; set; }

    public bool IsRemoved { get; set; }

    public bool IsInRotation { get; set; }

    /// <summary>Puts a record behind its predecessor. Returns false if it has none.</summary>
    public bool TryLink(PendingRecord record)
    {
        if (OrderingKeyOf(record) is not { } key)
        {
            return false;
        }

        // Replacing only the value would keep the first record's key, and with it a whole fetch response.
        tails.Remove(key, out var tail);
        tails.Add(key, record);
        tail?.Next = record;
        return tail is not null;
    }

    public void Unlink(PendingRecord finished)
    {
        if (finished.Next is null && OrderingKeyOf(finished) is { } key)
        {
            tails.Remove(key);
        }
    }

    /// <summary>Removes the oldest records that can run together. A batch may have several records of one key.</summary>
    public List<PendingRecord> TakeBatch(int maxSize, long nowMs)
    {
        List<PendingRecord> batch = [Ready.Dequeue()];
        if (maxSize == 1 || batch[0].HasFailed)
        {
            return batch;
        }

        var successors = new PriorityQueue<PendingRecord, long>();
        while (batch.Count < maxSize)
        {
            if (batch[^1].Next is { HasFailed: false } next && next.NotBeforeMs <= nowMs)
            {
                successors.Enqueue(next, next.Sequence);
            }

            var hasHead = Ready.TryPeek(out var head, out var sequence) && !head.HasFailed;
            if (successors.TryPeek(out _, out var successor) && (!hasHead || successor < sequence))
            {
                batch.Add(successors.Dequeue());
            }
            else if (hasHead)
            {
                batch.Add(Ready.Dequeue());
            }
            else
            {
                break;
            }
        }

        return batch;
    }

    private ReadOnlyMemory<byte>? OrderingKeyOf(PendingRecord record) => ordering switch
    {
        RecordOrdering.Key => record.Record.Key,
        RecordOrdering.Partition => ReadOnlyMemory<byte>.Empty,
        _ => default(ReadOnlyMemory<byte>?),
    };

    private sealed class KeyComparer : IEqualityComparer<ReadOnlyMemory<byte>>
    {
        public static KeyComparer Instance { get; } = new();

        public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

        public int GetHashCode(ReadOnlyMemory<byte> obj)
        {
            var hash = default(HashCode);
            hash.AddBytes(obj.Span);
            return hash.ToHashCode();
        }
    }
}
