using ActorBroker.Model;

namespace ActorBroker.Client.Hosting;

/// <summary>Pauses the partition of a failed record until its retry is due, while the other partitions continue.</summary>
internal sealed class PartitionRetries(KafkaConsumer consumer)
{
    private static readonly Backoff RetryBackoff = new(100, 30_000);

    private readonly Dictionary<TopicPartition, (long Offset, int Count)> lastFailures = [];
    private readonly Dictionary<TopicPartition, long> resumeAt = [];

    /// <summary>Rewinds to a record, so that it is not committed and is delivered again.</summary>
    /// <returns>The backoff in milliseconds. It doubles with each failure of the same record.</returns>
    public int Schedule(ConsumeResult record)
    {
        var partition = record.Partition;
        var failures = lastFailures.TryGetValue(partition, out var last) && last.Offset == record.Offset ? last.Count + 1 : 1;
        var backoffMs = (int)RetryBackoff.DelayMs(failures);
        lastFailures[partition] = (record.Offset, failures);
        resumeAt[partition] = Environment.TickCount64 + backoffMs;
        IfAssigned(() =>
        {
            consumer.Pause([partition]);
            consumer.Seek(partition, new OffsetAndMetadata(record.Offset, record.LeaderEpoch));
        });
        return backoffMs;
    }

    /// <summary>Resumes the partitions whose backoff has elapsed, and returns the time until the next one is due.</summary>
    public TimeSpan ResumeDue()
    {
        var now = Environment.TickCount64;
        foreach (var (partition, dueAt) in resumeAt)
        {
            if (dueAt <= now)
            {
                resumeAt.Remove(partition);
                IfAssigned(() => consumer.Resume([partition]));
            }
        }

        return resumeAt.Count == 0 ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(resumeAt.Values.Min() - now);
    }

    private static void IfAssigned(Action action)
    {
        try
        {
            action();
        }
        catch (KafkaException)
        {
            // The partition was revoked. Its next owner starts at the committed offset.
        }
    }
}
