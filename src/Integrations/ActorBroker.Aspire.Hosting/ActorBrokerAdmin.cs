using ActorBroker.Client;
using ActorBroker.Protocol;
using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>What an application host asks of a cluster.</summary>
internal static class ActorBrokerAdmin
{
    private const int TopicsTimeoutMs = 30_000;

    /// <exception cref="KafkaException">The cluster did not answer in time, or refused.</exception>
    public static async Task<T> AskAsync<T>(ActorBrokerCluster cluster, int timeoutMs, Func<KafkaAdmin, Task<T>> ask)
    {
        await using var admin = new KafkaAdmin(new ClientOptions
        {
            BootstrapServers = string.Join(',', cluster.Nodes.Select(static node => $"localhost:{node.Port}")), ClientId = "aspire", BootstrapTimeoutMs = timeoutMs, ApiTimeoutMs = timeoutMs, RequestTimeoutMs = timeoutMs, ConnectTimeoutMs = timeoutMs,
        });
        return await ask(admin).ConfigureAwait(false);
    }

    /// <summary>Creates the topics that are not there yet.</summary>
    /// <exception cref="DistributedApplicationException">One cannot be created; the message names it and says why.</exception>
    public static async Task CreateTopicsAsync(ActorBrokerCluster cluster, CancellationToken cancellation)
    {
        if (cluster.Topics.Count == 0)
        {
            return;
        }

        var topics = cluster.Topics.Select(static topic => new NewTopic(topic.Key, topic.Value.Partitions) { Configs = topic.Value.Configs });
        var results = await AskAsync(cluster, TopicsTimeoutMs, admin => admin.CreateTopicsAsync(topics, cancellation: cancellation)).ConfigureAwait(false);
        foreach (var result in results.Where(static result => result.Error is not (ErrorCode.None or ErrorCode.TopicAlreadyExists)))
        {
            throw new DistributedApplicationException($"'{cluster.Name}' cannot create the topic '{result.Item.Name}': {result.Message ?? result.Error.ToString()}");
        }
    }
}
