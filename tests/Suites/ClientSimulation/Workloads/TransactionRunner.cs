namespace ClientSimulation;

internal enum TransactionOutcome
{
    Committed,
    Aborted,

    /// <summary>The producer was fenced during the commit, which may have succeeded before.</summary>
    Unknown,
}

/// <summary>Runs transactions, and handles their errors as the producer's documentation prescribes.</summary>
internal sealed class TransactionRunner(SimulatedCluster cluster, string transactionalId, double oversizedRate = 0)
{
    private RecordingProducer? current;

    /// <param name="body">Sends the transaction's records, and returns whether to commit.</param>
    public async Task<TransactionOutcome> RunAsync(Func<RecordingProducer, Task<bool>> body)
    {
        var producer = current ?? await ReplaceAsync();
        var outcome = TransactionOutcome.Aborted;
        try
        {
            producer.Client.BeginTransaction();
            if (await body(producer))
            {
                outcome = TransactionOutcome.Unknown;
                await RetryAsync("commit", producer.Client.CommitTransactionAsync);
                cluster.Report.Count("transactions committed");
                return TransactionOutcome.Committed;
            }
        }
        catch (KafkaException error)
        {
            cluster.Report.Trace(transactionalId, $"the transaction failed: {error.Message}");
            outcome = error.Error == ErrorCode.ProducerFenced ? outcome : TransactionOutcome.Aborted;
        }

        try
        {
            await RetryAsync("abort", producer.Client.AbortTransactionAsync);
            cluster.Report.Count("transactions aborted");
        }
        catch (KafkaException error)
        {
            cluster.Report.Trace(transactionalId, $"the abort failed: {error.Message}");
            current = current == producer ? null : current;
            await producer.CloseAsync();
        }

        return outcome;
    }

    /// <summary>Starts a new producer, which fences the previous one.</summary>
    public async Task<RecordingProducer> ReplaceAsync()
    {
        current = new RecordingProducer(cluster, cluster.NewHost(transactionalId), transactionalId) { OversizedRate = oversizedRate };
        await RetryAsync("init", current.Client.InitTransactionsAsync);
        return current;
    }

    public Task CloseAsync() => current?.CloseAsync() ?? Task.CompletedTask;

    private async Task RetryAsync(string name, Func<CancellationToken, Task> operation)
    {
        while (true)
        {
            try
            {
                cluster.Report.Trace(transactionalId, $"{name} starts");
                await operation(CancellationToken.None);
                cluster.Report.Trace(transactionalId, $"{name} succeeded");
                return;
            }
            catch (KafkaException error) when (error.IsRetriable)
            {
                cluster.Report.Trace(transactionalId, $"{name} failed: {error.Message}");
                await cluster.Loop.DelayAsync(100);
            }
        }
    }
}
