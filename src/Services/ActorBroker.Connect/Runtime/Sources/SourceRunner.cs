using ActorBroker.Client;
using ActorBroker.Connect.Offsets;

namespace ActorBroker.Connect.Runtime;

/// <summary>Starts a source task, passes its batches to a <see cref="SourceCommitter"/>, and stops it.</summary>
internal sealed class SourceRunner(TaskRun run, ConnectorClients clients, SourceConnector source, RecordPipeline pipeline)
{
    public async Task RunAsync()
    {
        clients.Spec.CheckGuarantees(source);
        clients.Spec.ThrowIfInvalid();
        await using var offsets = await clients.OpenOffsetsAsync(createsTopic: true, run.Stopping);
        var options = clients.CreateSourceOptions(run.Setup.Id);
        var producer = new KafkaProducer(options);
        run.Aborting.Register(() => _ = producer.CloseAsync(run.Aborting).AsTask());
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(run.Aborting);
        var reader = Task.CompletedTask;
        try
        {
            if (clients.Spec.IsExactlyOnce)
            {
                await CheckCurrentAsync();
                await producer.InitTransactionsAsync(run.Stopping);
                await CheckCurrentAsync();
            }

            await offsets.LoadAsync(run.Stopping);
            var writer = new SourceWriter(run, clients, pipeline, producer, options);
            SourceCommitter committer = clients.Spec.IsExactlyOnce
                ? new ExactlyOnceCommitter(run, source, writer, offsets, producer, clients.Spec.Source.Boundary)
                : new AtLeastOnceCommitter(run, source, writer, offsets, producer);
            run.Setup.OnStarted?.Invoke();
            reader = run.SpawnAsync(() => ReadAsync(committer, offsets, reading.Token));
            await committer.RunAsync(clients.CommitInterval);
        }
        catch (Exception error)
        {
            run.Fail(error);
        }

        // The source stays connected until after the last commit, so that it can acknowledge what was delivered.
        await producer.CloseAsync(run.Aborting);
        reading.Cancel();
        await reader;
    }

    private async Task CheckCurrentAsync()
    {
        if (run.Setup.IsCurrentAsync is { } isCurrent && !await isCurrent(run.Stopping))
        {
            throw new TaskFencedException("The connector has newer task settings.");
        }
    }

    private async Task ReadAsync(SourceCommitter committer, SourceOffsetTable offsets, CancellationToken cancellation)
    {
        var context = new WorkerSourceContext(offsets)
        {
            TaskId = run.Setup.Id,
            Assignment = run.Setup.Assignment,
            IsExactlyOnce = clients.Spec.IsExactlyOnce,
            OffsetTopicId = offsets.TopicId,
            ControlTopics = new WorkerControlTopics(clients),
        };
        await WaitWhilePausedAsync(committer);
        await using var batches = source.ReadAsync(context, cancellation).GetAsyncEnumerator(cancellation);
        try
        {
            for (var started = run.Time.GetTimestamp(); await batches.MoveNextAsync(); started = run.Time.GetTimestamp())
            {
                run.Statistics.AddBatch(started);
                run.Statistics.Add(TaskCounter.Read, batches.Current.Records.Count);
                await WaitWhilePausedAsync(committer);
                await committer.WriteAsync(batches.Current);
                await WaitWhilePausedAsync(committer);
            }

            await committer.CompleteAsync();
        }
        catch (Exception error)
        {
            run.Fail(error);
            await Task.Delay(Timeout.InfiniteTimeSpan, run.Time, cancellation);
        }
    }

    private Task WaitWhilePausedAsync(SourceCommitter committer)
    {
        run.Stopping.ThrowIfCancellationRequested();
        return committer.CanPause ? run.Handle.Resumed.WaitAsync(run.Stopping) : Task.CompletedTask;
    }

    private sealed class WorkerSourceContext(SourceOffsetTable offsets) : SourceTaskContext
    {
        public override ValueTask<IReadOnlyDictionary<string, object?>?> GetOffsetAsync(
            IReadOnlyDictionary<string, object?> partition, CancellationToken cancellationToken) => new(offsets.Find(partition));
    }
}
