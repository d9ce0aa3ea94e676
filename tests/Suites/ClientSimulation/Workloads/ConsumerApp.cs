namespace ClientSimulation;

/// <summary>An application that passes each record of a consumer to a handler. Any error that it did not provoke is a violation.</summary>
internal sealed class ConsumerApp
{
    private readonly CancellationTokenSource stopping = new();
    private readonly ClientHost host;
    private readonly Task running;
    private bool wasDenied;

    public ConsumerApp(SimulatedCluster cluster, ClientHost host, RecordConsumer consumer, Func<ConsumeResult, Task> handle)
    {
        this.host = host;
        running = cluster.WatchAsync(host.Name, RunAsync(cluster.Report, consumer, handle));
    }

    public bool HasFailed { get; private set; }

    /// <summary>Withdraws the Read permission. Returns true once the application has received the error.</summary>
    public bool Deny()
    {
        host.DeniesReads = true;
        return wasDenied;
    }

    public Task StopAsync()
    {
        stopping.Cancel();
        return running;
    }

    private async Task RunAsync(SeedReport report, RecordConsumer consumer, Func<ConsumeResult, Task> handle)
    {
        try
        {
            await foreach (var record in consumer.ConsumeAllAsync(stopping.Token))
            {
                report.Count("records consumed");
                report.Trace(host.Name, $"consumes {record.KeyText} at {record.Partition}@{record.Offset}");
                await handle(record);
            }
        }
        catch (KafkaException error) when (host.DeniesReads && error.Error == ErrorCode.TopicAuthorizationFailed)
        {
            wasDenied = true;
        }
        catch (HandlerFailure)
        {
            HasFailed = true;
            report.Fault(host.Name, "handler fails");
        }

        report.Trace(host.Name, "closes");
        await consumer.DisposeAsync();
        report.Trace(host.Name, "closed");
    }
}

/// <summary>Ends an application in the middle of a record. It then disposes its consumer, as <c>await using</c> does.</summary>
internal sealed class HandlerFailure : Exception;
