using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorBroker.Client.Hosting;

/// <summary>Reports the worst status of the hosted consumers.</summary>
internal sealed class ConsumersHealthCheck(IEnumerable<ConsumerService> consumers) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var results = await Task.WhenAll(consumers.Select(consumer => CheckAsync(consumer, cancellationToken))).ConfigureAwait(false);
        if (results.Length == 0)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, "No hosted consumer is registered.");
        }

        var worst = results.Min(static result => result.Status);
        var description = string.Join(' ', results.Where(result => result.Status == worst).Select(static result => result.Description));
        return new HealthCheckResult(worst == HealthStatus.Unhealthy ? context.Registration.FailureStatus : worst, description);
    }

    private static async Task<(HealthStatus Status, string Description)> CheckAsync(
        ConsumerService consumer, CancellationToken cancellation) => consumer.Progress is { } progress
        ? await progress.CheckAsync(cancellation).ConfigureAwait(false)
        : (HealthStatus.Degraded, "A consumer has not started.");
}
