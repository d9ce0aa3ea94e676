using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorBroker.Streams;

/// <summary>Reports state and progress. A long restore is only degraded, so that a liveness probe does not interrupt it.</summary>
internal sealed class StreamsHealthCheck(StreamsApplication application) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var (state, isStalled, rollback) = (application.State, application.IsStalled, application.RollbackReason);
        var status = state switch
        {
            StreamsState.Running when isStalled => context.Registration.FailureStatus,
            StreamsState.Running when rollback is null => HealthStatus.Healthy,
            StreamsState.Created or StreamsState.Rebalancing or StreamsState.Running => HealthStatus.Degraded,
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
        var description = state + (isStalled ? ", but a thread has made no progress for longer than ProgressTimeout" : "")
            + (rollback is null ? "" : $". A thread is repeating work after a rollback: {rollback}");
        return Task.FromResult(new HealthCheckResult(status, error?.Message ?? description, error, data));
    }
}
