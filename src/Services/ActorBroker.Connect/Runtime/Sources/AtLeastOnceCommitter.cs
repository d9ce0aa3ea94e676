using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Connect.Offsets;

namespace ActorBroker.Connect.Runtime;

/// <summary>Stores a position once its batch and all earlier batches are delivered. Commits never wait for later records.</summary>
internal sealed class AtLeastOnceCommitter(
    TaskRun run, SourceConnector source, SourceWriter writer, SourceOffsetTable offsets, KafkaProducer producer) : SourceCommitter
{
    private const int MaxPendingBatches = 4096;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    private readonly Channel<SentBatch> pending = Channel.CreateBounded<SentBatch>(MaxPendingBatches);
    private readonly TaskGate writing = new();
    private readonly TaskGate committing = new();

    public override async Task WriteAsync(SourceBatch batch)
    {
        using var scope = await writing.EnterAsync(run.Stopping);
        if (batch.Start is { } start)
        {
            await StoreAsync(start);
        }

        await pending.Writer.WaitToWriteAsync(run.Stopping);
        if (await writer.WriteAsync(batch) is { } sent)
        {
            pending.Writer.TryWrite(sent);
        }
    }

    public override async Task CompleteAsync()
    {
        using var scope = await writing.EnterAsync(run.Aborting);
        pending.Writer.TryComplete();
        await producer.FlushAsync(run.Aborting);
    }

    public override async Task RunAsync(TimeSpan interval)
    {
        var acknowledging = run.SpawnAsync(AcknowledgeAsync);
        try
        {
            while (await WaitAsync(interval, run))
            {
                await CommitAsync();
            }

            // The records in flight may never arrive, so the progress so far is stored first.
            await CommitAsync();
        }
        catch (Exception error)
        {
            run.Fail(error);
        }

        await run.SpawnAsync(CompleteAsync);
        await acknowledging;
    }

    /// <summary>Returns when a position is durable. Like any other, it is stored only after the earlier batches are delivered.</summary>
    private async Task StoreAsync(SourcePosition position)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await pending.Writer.WriteAsync(new(Task.FromResult(true), [position], OnReached, 0), run.Stopping);
        await reached.Task.WaitAsync(run.Stopping);
        while (!await CommitAsync())
        {
            await Task.Delay(RetryDelay, run.Time, run.Stopping);
        }

        ValueTask OnReached(CancellationToken cancellation)
        {
            reached.SetResult();
            return default;
        }
    }

    private async Task AcknowledgeAsync()
    {
        await foreach (var batch in pending.Reader.ReadAllAsync(run.Aborting))
        {
            if (!await batch.IsDelivered.WaitAsync(run.Aborting))
            {
                break;
            }

            using var scope = await committing.EnterAsync(run.Aborting);
            Advance(batch);
            await (batch.OnDelivered?.Invoke(run.Aborting) ?? default);
        }

        await CommitAsync();
    }

    /// <returns>Whether all delivered positions are stored.</returns>
    private async Task<bool> CommitAsync()
    {
        using var scope = await committing.EnterAsync(run.Aborting);
        var started = run.Time.GetTimestamp();
        SourcePosition[] positions = [.. Uncommitted.Values];
        await run.ConfirmLeaseAsync(run.Aborting);
        if (positions.Length > 0 && await run.TryCommitAsync(timeout => offsets.CommitAsync(positions, null, timeout)))
        {
            Uncommitted.Clear();
            run.Statistics.AddCommit(started);
            await source.OnCommittedAsync(positions, run.Aborting);
        }

        writer.Ledger.MarkCommitted(Uncommitted.Count == 0 ? LastBatch : 0);
        await run.TryCommitAsync(offsets.CopyAsync);
        return Uncommitted.Count == 0;
    }
}
