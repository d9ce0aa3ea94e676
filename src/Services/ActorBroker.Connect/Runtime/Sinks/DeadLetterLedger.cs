using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Connect.Runtime;

/// <summary>
/// Remembers the stored dead letters whose offsets are not committed yet, so that a task that keeps restarting at the same
/// batch does not store them again. Past its capacity, a restart repeats the later ones. This class is thread-safe.
/// </summary>
internal sealed class DeadLetterLedger
{
    private const int Capacity = 10_000;

    // The timestamp tells a record from one that has its offset after the topic was truncated or recreated.
    private readonly HashSet<(TopicPartition Partition, long Offset, long TimestampMs)> stored = [];

    public bool Contains(ConsumeResult record)
    {
        lock (stored)
        {
            return stored.Contains((record.Partition, record.Offset, record.TimestampMs));
        }
    }

    public void Add(TopicPartition partition, long offset, long timestampMs)
    {
        lock (stored)
        {
            if (stored.Count < Capacity)
            {
                stored.Add((partition, offset, timestampMs));
            }
        }
    }

    public void RemoveBefore(TopicPartition partition, long offset)
    {
        lock (stored)
        {
            stored.RemoveWhere(letter => letter.Partition == partition && letter.Offset < offset);
        }
    }
}
