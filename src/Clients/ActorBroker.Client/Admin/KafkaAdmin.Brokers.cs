using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

public sealed partial class KafkaAdmin
{
    /// <summary>Returns all registered brokers. Clusters without KIP-1073 omit the fenced ones.</summary>
    internal Task<List<(int Id, string? Rack, bool IsFenced)>> DescribeRegisteredBrokersAsync(CancellationToken cancellation) =>
        cluster.RetryAsync(
            async token =>
            {
                var connection = await cluster.ConnectAnyAsync(token).ConfigureAwait(false);
                var request = new DescribeClusterRequest { IncludeFencedBrokers = connection.Versions.Choose(ApiKey.DescribeCluster) >= 2 };
                var response = await connection.SendAsync<DescribeClusterResponse>(request, token).ConfigureAwait(false);
                KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
                return response.Brokers.Select(static broker => (broker.BrokerId, broker.Rack, broker.IsFenced)).ToList();
            },
            cancellation);
}
