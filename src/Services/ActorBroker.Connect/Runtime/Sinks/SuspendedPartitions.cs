using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Connect.Runtime;

/// <summary>The partitions whose table has failed. Each is paused, shown in the task's status, and retried with backoff.</summary>
internal sealed class SuspendedPartitions(TaskRun run, KafkaConsumer consumer)
{
    private static readonly Backoff RetryBackoff = new(1000, 30_000);

    private readonly Dictionary<SinkPartition, (long Offset, int Attempts, long RetryAtMs)> suspended = [];

    public bool IsEmpty => suspended.Count == 0;

    /// <inheritdoc cref="SinkTaskContext.TrySuspend"/>
    public bool TryAdd(SinkRecord record, Exception cause, IEnumerable<SinkPartition> assigned)
    {
        var partition = record.Origin;
        if (!assigned.ExceptBy(suspended.Keys.Append(partition).Select(static one => one.Topic), static one => one.Topic).Any())
        {
            return false;
        }

        var attempts = suspended.GetValueOrDefault(partition).Attempts + 1;
        suspended[partition] = (record.Offset, attempts, run.Time.NowMs() + (long)RetryBackoff.Delay(attempts).TotalMilliseconds);
        SinkProgress.UnlessLost(() => consumer.Pause([SinkProgress.ToKafka(partition)]));
        run.SetProblem(SubjectOf(partition), $"{cause.Message.TrimEnd('.')}. It is retried, and the other topics continue.");
        return true;
    }

    public void ResumeDue()
    {
        foreach (var (partition, state) in IsEmpty ? [] : suspended.Where(one => one.Value.RetryAtMs <= run.Time.NowMs()).ToList())
        {
            suspended[partition] = state with { RetryAtMs = long.MaxValue };
            SinkProgress.UnlessLost(() => consumer.Resume([SinkProgress.ToKafka(partition)]));
        }
    }

    /// <summary>Ends a suspension if the task has accepted the partition's records after its retry.</summary>
    public void OnAccepted(SinkPartition partition, long nextOffset)
    {
        if (suspended.TryGetValue(partition, out var state) && state.RetryAtMs == long.MaxValue && nextOffset > state.Offset)
        {
            Remove(partition);
        }
    }

    public void Remove(SinkPartition partition)
    {
        if (suspended.Remove(partition))
        {
            SinkProgress.UnlessLost(() => consumer.Resume([SinkProgress.ToKafka(partition)]));
            run.SetProblem(SubjectOf(partition), null);
        }
    }

    private static string SubjectOf(SinkPartition partition) => $"{partition} is suspended";
}
