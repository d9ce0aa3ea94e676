using ActorBroker.Client;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

/// <summary>Asks the cluster for its nodes: it is healthy when all are there.</summary>
internal sealed class ActorBrokerHealthCheck(ActorBrokerCluster cluster) : IHealthCheck
{
    private const int TimeoutMs = 5_000;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            var known = await ActorBrokerAdmin.AskAsync(cluster, TimeoutMs, admin => admin.DescribeClusterAsync(cancellationToken)).ConfigureAwait(false);
            return known.Brokers.Count >= cluster.Nodes.Count
                ? HealthCheckResult.Healthy()
                : HealthCheckResult.Unhealthy($"{known.Brokers.Count} of {cluster.Nodes.Count} nodes are ready");
        }
        catch (KafkaException problem)
        {
            return HealthCheckResult.Unhealthy(problem.Message);
        }
    }
}
