using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorBroker.Client.Hosting;

/// <summary>Whether a node of the cluster answers.</summary>
internal sealed class ClusterHealthCheck(KafkaAdmin admin) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            var cluster = await admin.DescribeClusterAsync(cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy($"{cluster.Brokers.Count} broker(s)");
        }
        catch (KafkaException problem)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, problem.Message, problem);
        }
    }
}
