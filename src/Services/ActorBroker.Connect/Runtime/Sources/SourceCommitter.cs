using ActorBroker.Connect.Offsets;

namespace ActorBroker.Connect.Runtime;

/// <summary>Sends a source's batches, and decides when their positions are stored.</summary>
internal abstract class SourceCommitter
{
    /// <summary>Gets whether the task may wait now, without leaving a transaction open.</summary>
    public virtual bool CanPause => true;

    /// <summary>Gets the newest position of each partition that advanced since the last commit.</summary>
    protected Dictionary<string, SourcePosition> Uncommitted { get; } = [];

    /// <summary>Gets the number of the last batch that the next commit covers.</summary>
    protected long LastBatch { get; private set; }

    public abstract Task WriteAsync(SourceBatch batch);

    /// <summary>Commits everything, because the source has no more batches.</summary>
    public abstract Task CompleteAsync();

    /// <summary>Commits periodically until the task stops, and then once more. It runs concurrently with the other methods.</summary>
    public abstract Task RunAsync(TimeSpan interval);

    /// <summary>Waits for the next periodic commit. Returns false when the task stops.</summary>
    protected static async Task<bool> WaitAsync(TimeSpan interval, TaskRun run)
    {
        var delay = TimeSpan.FromMilliseconds(Math.Max(10, interval.TotalMilliseconds));
        await Task.Delay(delay, run.Time, run.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !run.Stopping.IsCancellationRequested;
    }

    protected void Advance(SentBatch batch)
    {
        LastBatch = Math.Max(LastBatch, batch.Number);
        foreach (var position in batch.Positions)
        {
            Uncommitted[OffsetJson.IdOf(position.Partition)] = position;
        }
    }
}
