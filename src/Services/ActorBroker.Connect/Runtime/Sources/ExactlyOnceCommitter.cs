using ActorBroker.Client;
using ActorBroker.Connect.Offsets;

namespace ActorBroker.Connect.Runtime;

/// <summary>Writes whole batches and their positions in transactions (KIP-618). Closing the producer aborts what is left.</summary>
internal sealed class ExactlyOnceCommitter(
    TaskRun run, SourceConnector source, SourceWriter writer, SourceOffsetTable offsets, KafkaProducer producer,
    TransactionBoundary boundary) : SourceCommitter
{
    private readonly TaskGate gate = new();
    private readonly List<Func<CancellationToken, ValueTask>> callbacks = [];
    private bool isOpen;

    /// <summary>Whether the open transaction ends with a whole batch, and no attempt to end it has failed.</summary>
    private bool isCommittable;

    public override bool CanPause => boundary != TransactionBoundary.Connector || !isOpen;

    public override async Task WriteAsync(SourceBatch batch)
    {
        using var scope = await gate.EnterAsync(run.Stopping);
        if (batch.Records.Count > 0 || batch.Positions.Count > 0 || batch.OnDelivered is not null)
        {
            await AppendAsync(batch);
        }

        switch (boundary, batch.Transaction)
        {
            case (TransactionBoundary.Poll, _) or (TransactionBoundary.Connector, SourceTransactionAction.Commit):
                await CommitAsync();
                break;
            case (TransactionBoundary.Connector, SourceTransactionAction.Abort) when isOpen:
                // Without the flush, unsent records would be reported as failed deliveries.
                isCommittable = false;
                await producer.FlushAsync(run.Aborting);
                await producer.AbortTransactionAsync(run.Aborting);
                Reset();
                break;
        }
    }

    public override async Task CompleteAsync()
    {
        using var scope = await gate.EnterAsync(run.Stopping);
        await CommitAsync();
    }

    public override async Task RunAsync(TimeSpan interval)
    {
        for (var isRunning = true; isRunning;)
        {
            isRunning = await WaitAsync(interval, run);
            using var scope = await gate.EnterAsync(run.Aborting);
            if (boundary == TransactionBoundary.Interval)
            {
                await CommitAsync();
            }

            await run.TryCommitAsync(offsets.CopyAsync);
        }
    }

    private async Task AppendAsync(SourceBatch batch)
    {
        if (!isOpen)
        {
            producer.BeginTransaction();
        }
        else if (!isCommittable)
        {
            // A periodic commit has failed, and its error is about to stop the task.
            await Task.Delay(Timeout.InfiniteTimeSpan, run.Time, run.Stopping);
        }

        (isOpen, isCommittable) = (true, false);
        if (await writer.WriteAsync(batch) is { } sent)
        {
            Advance(sent);
            callbacks.AddRange(sent.OnDelivered is { } callback ? [callback] : []);
        }

        isCommittable = true;
    }

    private async Task CommitAsync()
    {
        if (!isCommittable)
        {
            return;
        }

        isCommittable = false;
        var started = run.Time.GetTimestamp();
        SourcePosition[] positions = [.. Uncommitted.Values];
        try
        {
            // An open transaction in the offsets topic delays every starting task, so it must not wait there for slow records.
            await producer.FlushAsync(run.Aborting);
            await offsets.CommitAsync(positions, producer, run.Aborting);
        }
        catch (KafkaException)
        {
            run.Statistics.Add(TaskCounter.CommitFailures);
            throw;
        }

        run.Statistics.AddCommit(started);
        writer.Ledger.MarkCommitted(LastBatch);
        foreach (var callback in callbacks)
        {
            await callback(run.Aborting);
        }

        Reset();
        if (positions.Length > 0)
        {
            await source.OnCommittedAsync(positions, run.Aborting);
        }
    }

    private void Reset()
    {
        isOpen = false;
        Uncommitted.Clear();
        callbacks.Clear();
    }
}
