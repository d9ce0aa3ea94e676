using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorBroker.Streams;

/// <summary>Reports an instance's state. A long restore is only degraded, so that a liveness probe does not interrupt it.</summary>
internal sealed class StreamsHealthCheck(StreamsApplication application) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var state = application.State;
        var status = state switch
        {
            StreamsState.Running => HealthStatus.Healthy,
            StreamsState.Created or StreamsState.Rebalancing => HealthStatus.Degraded,
            _ => context.Registration.FailureStatus,
        };
        var tasks = application.Tasks.ToLookup(static task => task.Phase);
        var data = new Dictionary<string, object>
        {
            ["runningTasks"] = tasks[StreamTaskPhase.Running].Count(),
            ["restoringTasks"] = tasks[StreamTaskPhase.Restoring].Count(),
            ["standbyTasks"] = tasks[StreamTaskPhase.Standby].Count(),
            ["restoreLag"] = tasks[StreamTaskPhase.Restoring].Sum(static task => task.RestoreLag ?? 0),
        };
        var error = application.Completion.Exception?.InnerException;
        return Task.FromResult(new HealthCheckResult(status, error?.Message ?? state.ToString(), error, data));
    }
}
