using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorBroker.Client.Hosting;

/// <summary>Determines a consumer's health from its progress. An obstacle counts from the first check that finds it.</summary>
internal sealed class ProgressMonitor(RunningConsumer consumer)
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    private long? obstructedSinceMs;

    public async Task<(HealthStatus Status, string Description)> CheckAsync(CancellationToken cancellation)
    {
        var (name, dispatcher) = ($"The consumer of group {consumer.Options.GroupId}", consumer.Dispatcher);
        var obstacle = dispatcher.IsStopped ? null : await FindObstacleAsync(cancellation).ConfigureAwait(false);
        if (consumer.Failure.Exception?.InnerException is { } error)
        {
            return (HealthStatus.Unhealthy, $"{name} has failed: {error.Message}");
        }

        var (nowMs, stallMs) = (Environment.TickCount64, consumer.Options.StallTimeout.TotalMilliseconds);
        lock (dispatcher.Gate)
        {
            obstructedSinceMs = obstacle is null ? null : obstructedSinceMs ?? nowMs;
            if (dispatcher.IsStopped)
            {
                return (HealthStatus.Unhealthy, $"{name} has stopped.");
            }

            if (dispatcher.OldestStarted is { Record: var record, StartedAtMs: { } startedAtMs } && nowMs - startedAtMs >= stallMs)
            {
                return (HealthStatus.Unhealthy,
                    $"{name} has not finished the record at {record.Partition} offset {record.Offset} in {nowMs - startedAtMs} ms.");
            }

            if (obstacle is not null)
            {
                var status = nowMs - obstructedSinceMs >= stallMs ? HealthStatus.Unhealthy : HealthStatus.Degraded;
                return (status, $"{name} is making no progress: {obstacle.TrimEnd('.')}.");
            }

            return dispatcher.FailingCount > 0
                ? (HealthStatus.Degraded, $"{name} is retrying {dispatcher.FailingCount} record(s).")
                : (HealthStatus.Healthy, $"{name} is progressing or idle.");
        }
    }

    private async Task<string?> FindObstacleAsync(CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(ProbeTimeout);
        try
        {
            var probes = consumer.Sources.Select(source => source.FindObstacleAsync(timeout.Token));
            return (await Task.WhenAll(probes).ConfigureAwait(false)).FirstOrDefault(static obstacle => obstacle is not null);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return "the leaders of its partitions do not respond";
        }
        catch (Exception error) when (error is KafkaException or ObjectDisposedException)
        {
            return error.Message;
        }
    }
}
